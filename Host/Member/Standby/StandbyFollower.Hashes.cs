using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Store;
using static ActorEtcd.Host.Member.Standby.SnapshotFetcher;
using static ActorEtcd.Host.Member.Standby.StandbyJobs;

namespace ActorEtcd.Host.Member.Standby;

/// <content>Comparing the store with the source's.</content>
internal sealed partial class StandbyFollower
{
    private const int CheckAttemptsMax = 3;

    private static readonly TimeSpan HashTimeout = TimeSpan.FromMinutes(10);

    /// <summary>How often the records are compared while hashes differ for no known reason.</summary>
    private static readonly TimeSpan RecordsInterval = TimeSpan.FromHours(1);

    private volatile HashComparison? _lastComparison;
    private long _comparisons;
    private long _mismatches;

    /// <summary>Set when the records were equal although the hashes were not, until a hash is equal or the source may have changed.</summary>
    private volatile bool _areHashesUseless;
    private long _recordsComparedAt;

    public HashComparison? LastComparison => _lastComparison;

    /// <summary>The conclusive comparisons since the start.</summary>
    public long Comparisons => Volatile.Read(ref _comparisons);

    /// <summary>The hashes that differed since the start, whether or not the records did.</summary>
    public long Mismatches => Volatile.Read(ref _mismatches);

    /// <summary>Compares the hashes at the source's current revision. If the data differs, the cluster is diverged afterwards.</summary>
    public Task<HashComparison> CompareAsync(CancellationToken cancellationToken) => CompareAsync(mayDownload: true, cancellationToken);

    private async Task CheckAsync(CancellationToken cancellationToken)
    {
        var mayDownload = !_areHashesUseless || _time.GetElapsedTime(Volatile.Read(ref _recordsComparedAt)) > RecordsInterval;
        for (var attempt = 0; attempt < (mayDownload ? CheckAttemptsMax : 1); attempt++)
        {
            if ((await CompareAsync(mayDownload, cancellationToken).ConfigureAwait(false)).Outcome != HashOutcome.Inconclusive)
            {
                return;
            }
        }
    }

    private async Task<HashComparison> CompareAsync(bool mayDownload, CancellationToken cancellationToken)
    {
        var compactedBefore = _node.View.CompactRevision;

        // Older versions of etcd refuse to hash their compact revision by its number, and do not report which revision they hashed.
        var theirs = await _calls.OnSourceAsync(_bulkClient, static source => source.CallAsync(EtcdMethods.HashKV, new HashKVRequest(), HashTimeout), cancellationToken)
            .ConfigureAwait(false);
        var revision = HashedRevisionOf(theirs);
        var hasReached = await ReachesAsync(revision, cancellationToken).ConfigureAwait(false);
        var view = _node.View;
        var comparison = !hasReached ? Inconclusive("this cluster has not reached the revision yet")
            : view.CompactRevision > Math.Max(theirs.CompactRevision, compactedBefore) ? Inconclusive("the source was compacted meanwhile")
            : await MatchesAsync(view, theirs, revision, cancellationToken).ConfigureAwait(false) ? new(HashOutcome.Equal, revision, $"hash {theirs.Hash}")
            : !mayDownload ? Inconclusive("the hashes differ, as they did when every record was equal")
            : await _fetcher.WithSnapshotAsync(snapshot => ConfirmAsync(snapshot, view, theirs, revision, cancellationToken), cancellationToken).ConfigureAwait(false);
        Interlocked.Add(ref _comparisons, comparison.Outcome == HashOutcome.Inconclusive ? 0 : 1);
        return _lastComparison = comparison;

        HashComparison Inconclusive(string why) => new(HashOutcome.Inconclusive, revision, why);
    }

    private async Task<bool> ReachesAsync(long revision, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(CatchUpTimeout, _time);
        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        try
        {
            await AwaitRevisionAsync(revision, waiting.Token).ConfigureAwait(false);
            return true;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return false;
        }
    }

    /// <summary>Whether the source's hash shows that it has this cluster's history up to the revision.</summary>
    private async Task<bool> HasSameHashAsync(SourceMember source, long revision, CancellationToken cancellationToken)
    {
        return revision == StoreManifest.Empty.Revision
            || (await HashAsync().ConfigureAwait(false) is { } theirs && await MatchesAsync(_node.View, theirs, revision, cancellationToken).ConfigureAwait(false));

        async Task<HashKVResponse?> HashAsync()
        {
            try
            {
                var hash = await source.CallAsync(EtcdMethods.HashKV, new HashKVRequest { Revision = revision }, HashTimeout).ConfigureAwait(false);
                var isOutdated = _node.View.CompactRevision == revision && hash.CompactRevision < revision;
                return isOutdated ? await CurrentHashAsync().ConfigureAwait(false) ?? hash : hash;
            }
            catch (GrpcCallException refusal) when (refusal.Detail == EtcdErrors.Compacted.Message)
            {
                return await CurrentHashAsync().ConfigureAwait(false);
            }
        }

        // For its compact revision, etcd refuses a hash or gives the one from before the compaction. An idle source is not worth a download.
        async Task<HashKVResponse?> CurrentHashAsync()
        {
            var current = source.Header.Revision == revision ? await source.CallAsync(EtcdMethods.HashKV, new HashKVRequest(), HashTimeout).ConfigureAwait(false) : null;
            return current is not null && HashedRevisionOf(current) == revision ? current : null;
        }
    }

    private static long HashedRevisionOf(HashKVResponse response) => response.HashRevision > 0 ? response.HashRevision : response.Header.Revision;

    // It does not follow the source's compaction first, which would delete history for a source that may turn out to be another.
    private async Task<bool> MatchesAsync(StoreView view, HashKVResponse theirs, long revision, CancellationToken cancellationToken)
    {
        var bumped = _fetcher.BumpedRevision;
        var isEqual = view.CompactRevision <= theirs.CompactRevision && theirs.CompactRevision <= revision && theirs.Hash == await _node
            .RunLongAsync(() => view.HashKvOfSource(revision, theirs.CompactRevision, bumped), cancellationToken).WaitAsync(cancellationToken).ConfigureAwait(false);
        if (isEqual)
        {
            _areHashesUseless = false;
        }

        return isEqual;
    }

    // Hashes alone prove nothing: those of etcd depend on its version, on how far its compaction has got, and on earlier restores.
    private async Task<HashComparison> ConfirmAsync(Snapshot snapshot, StoreView hashed, HashKVResponse theirs, long hashedRevision, CancellationToken cancellationToken)
    {
        var comparison = await _fetcher.CompareRecordsAsync(snapshot, cancellationToken).ConfigureAwait(false);
        if (comparison.DifferentRevision is null && snapshot.Database.BumpedRevision > 0
            && await MatchesAsync(hashed, theirs, hashedRevision, cancellationToken).ConfigureAwait(false))
        {
            return new(HashOutcome.Equal, hashedRevision, $"hash {theirs.Hash}");
        }

        Interlocked.Increment(ref _mismatches);
        var revision = snapshot.ViewBefore.Revision;
        if (comparison.DifferentRevision is { } different)
        {
            return new(HashOutcome.Different, revision, DiffersAt(different));
        }

        if (!comparison.IsConclusive)
        {
            return new(HashOutcome.Inconclusive, revision, "the hashes differ, and the source was compacted before its records could be compared");
        }

        Volatile.Write(ref _recordsComparedAt, _time.GetTimestamp());
        _areHashesUseless = true;
        return new(HashOutcome.Equal, revision, "the hashes differ, but every record is equal");
    }
}
