namespace ActorEtcd.Host.Server.Api.Services;

/// <summary>
/// Reports each second in which a stream's watcher begins beyond the next revision, and so misses events without any
/// error. Its client remembers a revision from before a restore, or from another cluster. For one thread.
/// </summary>
internal sealed class FutureWatchers(Func<long> storeRevision, Action report, TimeProvider time) : IAsyncDisposable
{
    public const string Error = "a watcher waits for a future revision";

    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private ITimer? _timer;
    private long _start;

    /// <summary>The start at the last tick. A member may be a moment behind the one that the client has read.</summary>
    private long _earlierStart;

    public void Add(long startRevision)
    {
        // gRPC proxies, etcd's too, watch a revision that no cluster reaches, only to learn when the leader is lost.
        if (startRevision > _start && startRevision < long.MaxValue / 2 && IsFuture(startRevision))
        {
            Volatile.Write(ref _start, startRevision);
            _timer ??= time.CreateTimer(_ => Tick(), null, Second, Second);
        }
    }

    /// <summary>For any canceled watcher, because their ids are not known here.</summary>
    public void Clear() => Volatile.Write(ref _start, 0);

    public ValueTask DisposeAsync() => _timer?.DisposeAsync() ?? default;

    private bool IsFuture(long start) => start > storeRevision() + 1;

    private void Tick()
    {
        var start = Volatile.Read(ref _start);
        if (IsFuture(Math.Min(start, Interlocked.Exchange(ref _earlierStart, start))))
        {
            report();
        }
    }
}
