using ActorEtcd.Auth;
using ActorEtcd.Messages;
using ActorEtcd.Persistence.Bbolt;
using ActorEtcd.Persistence.EtcdData;
using ActorEtcd.Store;
using Akka.Event;

namespace ActorEtcd.Host.Member.Standby;

/// <content>Snapshots of the source: the first copy, catching up after a compaction, and comparing record by record.</content>
internal sealed partial class StandbyFollower
{
    private const long ProgressBytes = 256L << 20;

    /// <summary>There is one file, so one snapshot at a time.</summary>
    private readonly SemaphoreSlim _snapshotting = new(1);
    private long _snapshots;

    /// <summary>The snapshots downloaded since the start.</summary>
    public long Snapshots => Volatile.Read(ref _snapshots);

    private static string DiffersAt(long revision) => $"the source's history differs from this cluster's at revision {revision}";

    /// <summary>Why a snapshot without a proven difference may still be of another history; null if copying it rests on no inference.</summary>
    private static string? DoubtOf(Snapshot snapshot, SnapshotComparison comparison)
    {
        var (revision, database) = (snapshot.ViewBefore.Revision, snapshot.Database);
        return comparison.CommonRevision == revision ? null
            : database.BumpedRevision > revision
                ? $"the source was restored and bumped to revision {database.BumpedRevision}, and may lack this cluster's writes after revision {comparison.CommonRevision}"
            : comparison.UnprovenDeletes is > 0 and var keys
                ? $"the source has compacted beyond revision {revision} and lacks {keys} of this cluster's newest keys; it has either deleted them or was restored"
            : null;
    }

    /// <summary>Compares every record. If one differs, the cluster is diverged afterwards.</summary>
    private async Task<SnapshotComparison> CompareRecordsAsync(Snapshot snapshot, CancellationToken cancellationToken)
    {
        var database = snapshot.Database;
        var comparison = await node.RunLongAsync(
            () => new SnapshotComparison(snapshot.ViewBefore, database.Records(), database.CompactRevision, cancellationToken), cancellationToken).ConfigureAwait(false);
        if (comparison.DifferentRevision is { } different)
        {
            await DivergeAsync(DiffersAt(different), cancellationToken).ConfigureAwait(false);
        }
        else
        {
            Volatile.Write(ref _bumpedRevision, database.BumpedRevision);
        }

        return comparison;
    }

    private Task<bool> CopyAsync(CancellationToken cancellationToken) => WithSnapshotAsync(
        async snapshot =>
        {
            var (database, view) = (snapshot.Database, snapshot.ViewBefore);
            var comparison = await CompareRecordsAsync(snapshot, cancellationToken).ConfigureAwait(false);
            if (comparison.DifferentRevision is not null)
            {
                return false;
            }

            if (DoubtOf(snapshot, comparison) is { } doubt)
            {
                await DivergeAsync(doubt, cancellationToken).ConfigureAwait(false);
                return false;
            }

            // Users first: the keys must never be readable without the protection that they have in the source.
            if (!await SetUsersAsync(snapshot, cancellationToken).ConfigureAwait(false)
                && await FencedRevisionAsync(cancellationToken).ConfigureAwait(false) < database.Revision)
            {
                throw new StandbyException("keys wait for the source's users, which are not copied during a promotion");
            }

            await SetLeasesAsync(database.Leases, cancellationToken).ConfigureAwait(false);
            var copy = new RecordCopy(request => WriteAsync(request, cancellationToken), NewId(), view.Revision);
            var bytes = 0L;
            foreach (var record in comparison.NewerOf(database.Records()))
            {
                await copy.AddAsync(record).ConfigureAwait(false);
                if (bytes / ProgressBytes != (bytes += record.Record.Length) / ProgressBytes)
                {
                    log(LogLevel.InfoLevel, $"standby: copied {bytes >> 20} MiB, up to revision {record.Revision.Main}");
                }
            }

            await copy.CommitAsync(database.Revision, database.CompactRevision).ConfigureAwait(false);
            log(LogLevel.InfoLevel, $"standby: copied the source's snapshot at revision {database.Revision}");
            return _isJustCompared = true;
        },
        cancellationToken);

    // A source that has compacted beyond this cluster cannot prove that it has the same history, so that only excuses a wrong endpoint.
    private async Task TryResumeAsync(StandbyState diverged, CancellationToken cancellationToken)
    {
        var revision = await WithSnapshotAsync(
            async snapshot => await CompareRecordsAsync(snapshot, cancellationToken).ConfigureAwait(false) is { DifferentRevision: null } comparison
                && (comparison.IsConclusive || (diverged.Divergence.StartsWith(OtherCluster, StringComparison.Ordinal) && DoubtOf(snapshot, comparison) is null))
                    ? snapshot.ViewBefore.Revision
                    : 0,
            cancellationToken).ConfigureAwait(false);
        if (revision > 0)
        {
            await node.SubmitAsync(new StandbyRequest.Resume(revision), cancellationToken).ConfigureAwait(false);
            _loggedDivergence = string.Empty;
            log(LogLevel.InfoLevel, $"standby: the source continues this cluster's revision {revision}; following again");
        }

        _mayResume = false;
    }

    /// <exception cref="StandbyException">The snapshot cannot be stored or read.</exception>
    private async Task<T> WithSnapshotAsync<T>(Func<Snapshot, Task<T>> work, CancellationToken cancellationToken)
    {
        var path = settings.SnapshotPath;
        await _snapshotting.EnterAsync(time, cancellationToken).ConfigureAwait(false);
        try
        {
            var (view, users) = (node.View, node.Auth);
            var length = await OnSourceAsync(
                _snapshotClient,
                source => source.Header.ClusterId == view.Standby?.SourceClusterId
                    ? SourceSnapshot.DownloadAsync(source, path, time, text => log(LogLevel.InfoLevel, $"standby: {text}"), cancellationToken)
                    : throw new StandbyException("the endpoints in --standby-of belong to different clusters"),
                cancellationToken).ConfigureAwait(false);
            Interlocked.Increment(ref _snapshots);
            log(LogLevel.InfoLevel, $"standby: downloaded a snapshot of {length} bytes from the source");
            using var database = await node.RunLongAsync(() => SourceSnapshot.Open(path), cancellationToken).ConfigureAwait(false);
            return await work(new Snapshot(database, view, users)).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is EtcdDataException or BboltCorruptedException or IOException or UnauthorizedAccessException)
        {
            throw new StandbyException($"cannot use the source's snapshot: {failure.Message}", failure);
        }
        finally
        {
            DeleteSnapshot();
            _snapshotting.Release();
        }
    }

    private void DeleteSnapshot()
    {
        try
        {
            File.Delete(settings.SnapshotPath);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            log(LogLevel.WarningLevel, $"standby: cannot delete {settings.SnapshotPath}: {failure.Message}");
        }
    }

    /// <summary>A snapshot, and this member's state from before it was requested, which the snapshot must therefore include.</summary>
    private sealed record Snapshot(EtcdDatabase Database, StoreView ViewBefore, AuthState UsersBefore);
}
