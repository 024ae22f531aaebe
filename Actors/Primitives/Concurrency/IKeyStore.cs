using ActorEtcd.Messages;
using ActorEtcd.Watch;

namespace ActorEtcd.Concurrency;

/// <summary>
/// The key-value requests that locks and elections send to a cluster. All of them are idempotent, so an implementation may retry.
/// </summary>
internal interface IKeyStore
{
    /// <exception cref="EtcdException"><see cref="EtcdError.Compacted"/>: the revision is gone.</exception>
    Task<RangeResult> RangeAsync(RangeRequest request, CancellationToken cancellationToken);

    Task<TxnResult> TxnAsync(TxnRequest request, CancellationToken cancellationToken);

    /// <summary>Passes events to the handler, in order, until it returns true.</summary>
    /// <remarks>
    /// Also returns if events may have been missed, as after a compaction, and may return when it is cancelled. Callers
    /// always read again afterwards.
    /// </remarks>
    Task WatchUntilAsync(WatchRange range, long fromRevision, Func<WatchEvent, ValueTask<bool>> handler, CancellationToken cancellationToken);
}
