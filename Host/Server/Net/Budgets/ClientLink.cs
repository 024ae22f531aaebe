using System.Net.Sockets;
using ActorEtcd.Client;
using ActorEtcd.Persistence.Platform;
using ActorEtcd.Requests;

namespace ActorEtcd.Host.Server.Net.Budgets;

/// <summary>What the calls of one connection share, and the ways to end it. Thread-safe.</summary>
internal sealed class ClientLink(RedialPace redials)
{
    private readonly Lock _gate = new();
    private readonly TimeSpan _openedAt = redials.Now;
    private SemaphoreSlim? _turns;
    private volatile bool _isAskedToRedial;
    private long _shortestLeaseTicks = long.MaxValue;

    /// <inheritdoc cref="IRemoteCaller.ConnectionName"/>
    public string Name => field ??= Guid.NewGuid().ToString();

    /// <summary>Closes the connection immediately.</summary>
    public Action? Abort { get; set; }

    public Socket? Socket { get; set; }

    /// <summary>
    /// Whether the client has acknowledged nothing for half a second to about a minute. After that it counts as gone,
    /// although TCP tries for a quarter of an hour.
    /// </summary>
    public bool IsSilent => Socket is { } socket && SocketOptions.UnansweredRepeats(socket) is >= 2 and <= 7;

    /// <summary>Null until the protocol is known.</summary>
    public IBudgetedConnection? Connection { get; set; }

    /// <inheritdoc cref="IRemoteCaller.Turns"/>
    public SemaphoreSlim Turns
        => LazyInitializer.EnsureInitialized(ref _turns, static () => new SemaphoreSlim(EtcdNode.LargeReadsMax));

    /// <summary>Of the leases that the connection has renewed; the maximum if there is none.</summary>
    public TimeSpan ShortestLeaseTtl => new(Volatile.Read(ref _shortestLeaseTicks));

    /// <summary>Makes the client dial again for its next call, as the <see cref="RedialPace"/> allows.</summary>
    public void AskToRedial()
    {
        if (!_isAskedToRedial && redials.TryTake(_openedAt))
        {
            _isAskedToRedial = true;
            Connection?.Drain();
        }
    }

    public void Renewed(TimeSpan ttl)
    {
        lock (_gate)
        {
            _shortestLeaseTicks = Math.Min(_shortestLeaseTicks, ttl.Ticks);
        }
    }
}
