using ActorEtcd.Host.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;

namespace ActorEtcd.Host.Standby;

/// <content>Comparing the store with the source's.</content>
internal sealed partial class StandbyFollower
{
    private const int CheckAttemptsMax = 3;

    private static readonly TimeSpan HashTimeout = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan CatchUpTimeout = TimeSpan.FromSeconds(30);

    private volatile HashComparison? _lastComparison;
    private long _comparisons;
    private long _mismatches;

    public HashComparison? LastComparison => _lastComparison;

    /// <summary>The conclusive comparisons since the start.</summary>
    public long Comparisons => Volatile.Read(ref _comparisons);

    /// <summary>The hashes that differed since the start, whether or not the records did.</summary>
    public long Mismatches => Volatile.Read(ref _mismatches);

    /// <summary>Compares the hashes at the source's current revision. If the data differs, the cluster is diverged afterwards.</summary>
    public async Task<HashComparison> CompareAsync(CancellationToken cancellationToken)
    {
        // Older versions of etcd refuse to hash their compact revision by its number, and do not report which revision they hashed.
        var theirs = await OnSourceAsync(_bulkClient, static source => source.CallAsync(EtcdMethods.HashKV, new HashKVRequest(), HashTimeout), cancellationToken)
            .ConfigureAwait(false);
        var comparison = await CompareAsync(theirs, theirs.HashRevision > 0 ? theirs.HashRevision : theirs.Header.Revision, cancellationToken).ConfigureAwait(false);
        Interlocked.Add(ref _comparisons, comparison.Outcome == HashOutcome.Inconclusive ? 0 : 1);
        return _lastComparison = comparison;
    }

    private async Task CheckAsync(CancellationToken cancellationToken)
    {
        for (var attempt = 0; attempt < CheckAttemptsMax; attempt++)
        {
            if ((await CompareAsync(cancellationToken).ConfigureAwait(false)).Outcome != HashOutcome.Inconclusive)
            {
                return;
            }
        }
    }

    private async Task<HashComparison> CompareAsync(HashKVResponse theirs, long revision, CancellationToken cancellationToken)
    {
        using (var timeout = new CancellationTokenSource(CatchUpTimeout, time))
        using (var waiting = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken))
        {
            try
            {
                await AwaitRevisionAsync(revision, waiting.Token).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
            {
                return new(HashOutcome.Inconclusive, revision, "this cluster has not reached the revision yet");
            }
        }

        await CompactAsync(theirs.CompactRevision, cancellationToken).ConfigureAwait(false);
        var view = node.View;
        if (view.CompactRevision != theirs.CompactRevision)
        {
            return new(HashOutcome.Inconclusive, revision, $"the compact revision is {view.CompactRevision} here and was {theirs.CompactRevision} in the source");
        }

        var own = await node.RunLongAsync(() => view.HashKv(revision), cancellationToken).WaitAsync(cancellationToken).ConfigureAwait(false);
        if (own.Hash == theirs.Hash)
        {
            return new(HashOutcome.Equal, revision, $"hash {own.Hash}");
        }

        Interlocked.Increment(ref _mismatches);
        return await WithSnapshotAsync(snapshot => ConfirmAsync(snapshot, cancellationToken), cancellationToken).ConfigureAwait(false);
    }

    // Hashes alone prove nothing: those of etcd depend on its version, and on how far its compaction has got.
    private async Task<HashComparison> ConfirmAsync(Snapshot snapshot, CancellationToken cancellationToken)
    {
        var comparison = await CompareRecordsAsync(snapshot, cancellationToken).ConfigureAwait(false);
        var revision = snapshot.ViewBefore.Revision;
        if (comparison.DifferentRevision is { } different)
        {
            await DivergeAsync(DiffersAt(different), cancellationToken).ConfigureAwait(false);
            return new(HashOutcome.Different, revision, DiffersAt(different));
        }

        return comparison.IsConclusive
            ? new(HashOutcome.Equal, revision, "the hashes differ, but every record is equal")
            : new(HashOutcome.Inconclusive, revision, "the hashes differ, and the source was compacted before its records could be compared");
    }
}
