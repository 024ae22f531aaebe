using ActorEtcd.Client;
using ActorEtcd.Host.Server.Api.Grpc;
using ActorEtcd.Persistence.Segments;

namespace ActorEtcd.Host.Server.Api.Services;

/// <summary>
/// Ends a snapshot that keeps deleted segments on a full disk. Otherwise a client that has stopped reading would keep
/// the member from freeing any space, for as long as it stays connected.
/// </summary>
internal sealed class SnapshotSpaceGuard : IAsyncDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    private readonly EtcdNode _node;
    private readonly GrpcCall _call;
    private readonly long[] _segments;
    private readonly ITimer _timer;
    private volatile bool _mustEnd;

    public SnapshotSpaceGuard(EtcdNode node, GrpcCall call, long[] segments, TimeProvider time)
    {
        (_node, _call, _segments) = (node, call, segments);
        _timer = time.CreateTimer(_ => Check(), null, Interval, Interval);
    }

    public bool MustEnd => _mustEnd;

    /// <summary>Waits for a check in progress, because the call's object serves another call next.</summary>
    public ValueTask DisposeAsync() => _timer.DisposeAsync();

    private void Check()
    {
        if (_mustEnd)
        {
            // The client has read nothing since the last check, so it cannot be sent the error.
            _call.Account?.Link.Abort?.Invoke();
        }

        // The sweeper frees the space of fewer deleted segments by copying them to memory.
        var settings = _node.Settings;
        long deleted = _segments.Count(id => !settings.Segments.TryGet(id, out _));
        var keepsSpace = deleted * settings.Store.SegmentCapacity > RegionSweeper.Shared.CopiedBytesMax;
        _mustEnd |= settings.Apply.Space.IsReserveShort && keepsSpace;
    }
}
