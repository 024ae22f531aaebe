using ActorEtcd.Host.Protos.Etcdserverpb;

namespace ActorEtcd.Host.Tools.GrpcProxy;

/// <summary>
/// One client progress request. Once every watch of the stream has reported, it responds with their lowest revision. As in etcd, there
/// is no response if a watch cannot report or starts above that revision. Only the hub calls it.
/// </summary>
internal sealed class ProgressRound(IEnumerable<ProxyWatcher> watchers, long atLeast, WatchOutbox outbox)
{
    private readonly long _creations = outbox.Creations;
    private readonly HashSet<ProxyWatcher> _missing = [.. watchers];
    private long _least = long.MaxValue;
    private long _highestStart;

    /// <summary>The highest revision that the client may have seen. A lower progress report belongs to an earlier request.</summary>
    public long AtLeast => atLeast;

    /// <summary>Reports that all of a watch's events through the header's revision are in the outbox.</summary>
    public void Tell(ProxyWatcher watcher, ResponseHeader header)
    {
        if (!_missing.Remove(watcher))
        {
            return;
        }

        _least = Math.Min(_least, header.Revision);
        _highestStart = Math.Max(_highestStart, watcher.RequestedStart);
        if (_missing.Count == 0 && _least >= _highestStart)
        {
            outbox.PostProgress(new(header) { Revision = _least }, _creations);
        }
    }
}
