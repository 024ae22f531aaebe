using System.Collections.Concurrent;
using Akka.Actor.Setup;

namespace ActorEtcd.TestKit;

/// <summary>The injected faults of the links between instances. Thread-safe.</summary>
/// <param name="seed">Seeds message loss.</param>
internal sealed class MemberLinks(int seed)
{
    private readonly Lock _gate = new();
    private readonly Random _random = new(seed);
    private readonly Dictionary<(MemberId From, MemberId To), MemberLink> _links = [];
    private readonly HashSet<MemberId> _silent = [];
    private readonly HashSet<MemberId> _paused = [];
    private readonly HashSet<ILinkConnection> _connections = new(ReferenceEqualityComparer.Instance);
    private TaskCompletionSource _changed = NewSource();

    /// <summary>The instance behind each address of the application's own remoting.</summary>
    public ConcurrentDictionary<(string? Host, int? Port), MemberId> Listeners { get; } = new();

    /// <summary>Completes when any link changes.</summary>
    public Task Changed
    {
        get
        {
            lock (_gate)
            {
                return _changed.Task;
            }
        }
    }

    /// <summary>The link's delay; null while it is blocked.</summary>
    public TimeSpan? DelayOf(MemberId from, MemberId to)
    {
        lock (_gate)
        {
            var link = _links.GetValueOrDefault((from, to));
            return IsCut(from, to) || _silent.Contains(from) || _silent.Contains(to) ? null : link.Delay;
        }
    }

    /// <summary>Whether a handshake can pass in both directions.</summary>
    public bool CanConnect(MemberId one, MemberId other) => DelayOf(one, other) is not null && DelayOf(other, one) is not null;

    /// <summary>Whether the instance is killed.</summary>
    public bool IsSilent(MemberId member)
    {
        lock (_gate)
        {
            return _silent.Contains(member);
        }
    }

    /// <summary>Whether the link is blocked.</summary>
    public bool IsCut(MemberId from, MemberId to)
    {
        lock (_gate)
        {
            return _links.GetValueOrDefault((from, to)).IsCut || _paused.Contains(from) || _paused.Contains(to);
        }
    }

    /// <summary>The link's bandwidth; 0 for unlimited.</summary>
    public long BytesPerSecondOf(MemberId from, MemberId to)
    {
        lock (_gate)
        {
            return _links.GetValueOrDefault((from, to)).BytesPerSecond;
        }
    }

    /// <summary>Whether the link loses its next message.</summary>
    public bool RollsLoss(MemberId from, MemberId to)
    {
        lock (_gate)
        {
            return _links.GetValueOrDefault((from, to)).Loss is > 0 and var loss && _random.NextDouble() < loss;
        }
    }

    public void Change(MemberId from, MemberId to, Func<MemberLink, MemberLink> change)
        => Change(() => _links[(from, to)] = change(_links.GetValueOrDefault((from, to))));

    /// <summary>A killed member neither sends nor receives.</summary>
    public void Silence(MemberId member, bool isSilent)
        => Change(() => _ = isSilent ? _silent.Add(member) : _silent.Remove(member));

    /// <summary>The links of a paused instance hold back their traffic.</summary>
    public void Pause(MemberId member, bool isPaused)
        => Change(() => _ = isPaused ? _paused.Add(member) : _paused.Remove(member));

    public void Heal() => Change(_links.Clear);

    public void Opened(ILinkConnection connection)
    {
        lock (_gate)
        {
            _connections.Add(connection);
        }
    }

    public void Closed(ILinkConnection connection)
    {
        lock (_gate)
        {
            _connections.Remove(connection);
        }
    }

    /// <summary>Closes the connections between two members; they may reconnect.</summary>
    public void Disconnect(MemberId one, MemberId other)
    {
        ILinkConnection[] ended;
        lock (_gate)
        {
            ended = [.. _connections.Where(connection => connection.Ends == (one, other) || connection.Ends == (other, one))];
        }

        Array.ForEach(ended, static connection => connection.End());
    }

    private static TaskCompletionSource NewSource() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private void Change(Action change)
    {
        lock (_gate)
        {
            change();
            _changed.SetResult();
            _changed = NewSource();
        }
    }
}

/// <summary>The faults of a link in one direction; none by default.</summary>
/// <param name="IsCut">Whether the link is blocked.</param>
/// <param name="Delay">The added latency.</param>
/// <param name="Loss">The probability that a message is dropped, from 0 to 1.</param>
/// <param name="BytesPerSecond">The bandwidth; 0 for unlimited.</param>
internal readonly record struct MemberLink(bool IsCut, TimeSpan Delay, double Loss, long BytesPerSecond);

/// <summary>Passes the member id, the link faults and the pauses to an actor system.</summary>
internal sealed class MemberLinksSetup(MemberId self, MemberLinks links, PauseGate gate) : Setup
{
    public MemberId Self => self;

    public MemberLinks Links => links;

    public PauseGate Gate => gate;
}
