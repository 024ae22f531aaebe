using ActorEtcd.Alarms;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Messages;
using ActorEtcd.Persistence.EtcdData;
using ActorEtcd.Store;
using Akka.Event;
using static ActorEtcd.Host.Member.Standby.SnapshotFetcher;

namespace ActorEtcd.Host.Member.Standby;

/// <content>Snapshots of the source: the first copy, catching up after a compaction, and resuming.</content>
internal sealed partial class StandbyFollower
{
    // Staged records enter the index in one log entry. If that exhausted the heap, it would do so at each start again.
    private bool FitsInMemory(EtcdDatabase database)
    {
        var free = SpaceUse.WithTombstones(_node.MemoryQuotaBytes) - ((long)database.Leases.Length * MemoryCost.Lease);
        HashSet<ulong> keys = [];
        using var records = _fetcher.RecordsOf(database, "counted the keys of").GetEnumerator();
        while (free >= 0 && records.MoveNext())
        {
            var kv = KeyValue.Parse(records.Current.Record.Span);
            var isNew = keys.Add(StateHash.Mix(0, kv.Key));
            free -= isNew ? MemoryCost.OfNewKey(kv.Key.Length) : MemoryCost.Change;
            free -= isNew && !kv.Lease.IsNone ? kv.Key.Length + MemoryCost.LeasedKey : 0;
        }

        return free >= 0;
    }

    /// <summary>Copies a snapshot, and follows from it with a watch that was opened before.</summary>
    /// <param name="repeatedGap">Why the watch after the previous copy has ended; null if there was none.</param>
    /// <inheritdoc cref="WatchAsync" path="/returns"/>
    private async Task<string?> CopyAndWatchAsync(SourceMember source, string? repeatedGap, CancellationToken token)
    {
        var watch = await OpenWatchAsync(source, source.Header.Revision).ConfigureAwait(false);
        await using var closing = watch.ConfigureAwait(false);
        watch.ReadAhead();
        var before = FollowedRevision;
        if (!await CopyAsync(watch, token).ConfigureAwait(false))
        {
            return null;
        }

        if (repeatedGap is not null && FollowedRevision == before)
        {
            // As a failure, so that the next download waits.
            throw new StandbyException(
                $"{repeatedGap}, but its snapshot has nothing newer; "
                + "connect to its members directly, not through a proxy");
        }

        if (!await ContinuesCopyAsync(watch, token).ConfigureAwait(false))
        {
            return null;
        }

        _isJustCompared = false;
        return await ReadEventsAsync(watch, NewWriter(token), token).ConfigureAwait(false);
    }

    private async Task<bool> ContinuesCopyAsync(SourceWatch watch, CancellationToken token)
    {
        _needsFragments |= watch.HasOversizedResponse;
        return watch.ClusterId == _node.Standby?.SourceClusterId
            && await watch.IsUnbrokenAsync(token).ConfigureAwait(false);
    }

    // A cluster without a copy has nothing to lose by starting again. With this one, it might have to diverge.
    private async Task RefuseOvertakenCopyAsync(SourceWatch watch, long revision, CancellationToken cancellationToken)
    {
        try
        {
            if (!await ContinuesCopyAsync(watch, cancellationToken).ConfigureAwait(false)
                && await IsSourceCompactedAsync(revision, cancellationToken).ConfigureAwait(false))
            {
                throw new StandbyException(
                    "the watch was interrupted during the first copy, and the source has compacted beyond that copy; "
                    + "if this repeats, let the source keep old revisions for longer");
            }
        }
        catch (ClientRpcException)
        {
            // The source may be lost, and then this copy is all that is left.
        }
    }

    private Task<bool> CopyAsync(SourceWatch watch, CancellationToken cancellationToken) => _fetcher.WithSnapshotAsync(
        async snapshot =>
        {
            var (database, view) = (snapshot.Database, snapshot.ViewBefore);
            var comparison = await _fetcher.CompareRecordsAsync(snapshot, cancellationToken).ConfigureAwait(false);
            if (comparison.DifferentRevision is not null)
            {
                return false;
            }

            if (DoubtOf(snapshot, comparison) is { } doubt)
            {
                await _calls.DivergeAsync(doubt, cancellationToken).ConfigureAwait(false);
                return false;
            }

            // Users first: the keys must never be readable without the protection that they have in the source.
            if (!await Users.SetUsersAsync(snapshot, cancellationToken).ConfigureAwait(false)
                && await Users.FencedRevisionAsync(cancellationToken).ConfigureAwait(false) < database.Revision)
            {
                throw new StandbyException("keys wait for the source's users, which are not copied during a promotion");
            }

            if (!await _node.RunLongAsync(() => FitsInMemory(database), cancellationToken).ConfigureAwait(false))
            {
                throw new StandbyException(
                    $"the source's keys and history far exceed the memory quota of {_node.MemoryQuotaBytes} bytes; "
                    + "raise the memory limit of every member, or compact the source");
            }

            await Leases.SetLeasesAsync(database.Leases, cancellationToken).ConfigureAwait(false);
            var copy = new RecordCopy(request => _jobs.WriteAsync(request, cancellationToken), NewId(), view.Revision);
            foreach (var record in comparison.NewerOf(_fetcher.RecordsOf(database, "copied")))
            {
                await copy.AddAsync(record).ConfigureAwait(false);
            }

            if (view.Standby is { Phase: StandbyPhase.Loading })
            {
                await RefuseOvertakenCopyAsync(watch, database.Revision, cancellationToken).ConfigureAwait(false);
            }

            await copy.CommitAsync(database.Revision, database.CompactRevision).ConfigureAwait(false);
            _log(LogLevel.InfoLevel, $"standby: copied the source's snapshot at revision {database.Revision}");
            return _isJustCompared = true;
        },
        cancellationToken);

    // A source that has compacted beyond this cluster cannot prove that it has the same history, so that only excuses a wrong endpoint.
    private async Task TryResumeAsync(StandbyState diverged, CancellationToken cancellationToken)
    {
        var revision = await _fetcher.WithSnapshotAsync(
            async snapshot => await _fetcher.CompareRecordsAsync(snapshot, cancellationToken).ConfigureAwait(false) is { DifferentRevision: null } comparison
                && (comparison.IsConclusive || (diverged.Divergence.StartsWith(SourceCalls.OtherCluster, StringComparison.Ordinal) && DoubtOf(snapshot, comparison) is null))
                    ? snapshot.ViewBefore.Revision
                    : 0,
            cancellationToken).ConfigureAwait(false);
        if (revision > 0)
        {
            await _node.SubmitAsync(new StandbyRequest.Resume(revision), cancellationToken).ConfigureAwait(false);
            _loggedDivergence = string.Empty;
            _log(LogLevel.InfoLevel, $"standby: the source continues this cluster's revision {revision}; following again");
        }

        _calls.MayResume = false;
    }
}
