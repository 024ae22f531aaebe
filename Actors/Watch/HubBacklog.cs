using ActorEtcd.Store;

namespace ActorEtcd.Watch;

/// <summary>
/// Bounds the batches that wait for the hub. While they exceed <paramref name="bytesMax"/>, the apply actor sends no
/// more, and the hub later learns only how far the store has come. Thread-safe.
/// </summary>
internal sealed class HubBacklog(long bytesMax)
{
    private const int BatchBytes = 512, ChangeBytes = 128, DeletedKeyBytes = 8;

    private readonly Lock _gate = new();
    private IndexVersion _index;
    private long _bytes;
    private long _skippedRevision;

    /// <returns>Null if the batch is skipped.</returns>
    public EventsApplied? TryAdd(EventsApplied batch)
    {
        // The view of the batch before keeps alive what this one has replaced.
        var bytes = BatchBytes + (batch.View.Index.BytesReplacedSince(_index) ?? 0);
        foreach (var change in batch.Changes)
        {
            bytes += ChangeBytes + ((long)DeletedKeyBytes * (change.Deleted?.Keys.Count ?? 0));
        }

        _index = batch.View.Index;
        lock (_gate)
        {
            if (_bytes >= bytesMax)
            {
                _skippedRevision = batch.View.Revision;
                return null;
            }

            _bytes += bytes;
            return batch with { Backlog = this, Bytes = bytes };
        }
    }

    /// <returns>The last revision that was skipped, if no batch waits any more; otherwise 0.</returns>
    public long Remove(EventsApplied batch)
    {
        lock (_gate)
        {
            _bytes -= batch.Bytes;
            return _bytes == 0 ? _skippedRevision : 0;
        }
    }
}
