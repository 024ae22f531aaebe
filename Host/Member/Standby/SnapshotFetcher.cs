using System.Diagnostics.CodeAnalysis;
using ActorEtcd.Auth;
using ActorEtcd.Messages;
using ActorEtcd.Persistence.Bbolt;
using ActorEtcd.Persistence.EtcdData;
using ActorEtcd.Store;
using Akka.Event;

namespace ActorEtcd.Host.Member.Standby;

/// <summary>Downloads the source's snapshots, and compares them with this cluster's records.</summary>
[SuppressMessage("Reliability", "CA1001", Justification = "A SemaphoreSlim whose wait handle is not used holds no resources.")]
internal sealed class SnapshotFetcher(
    IStandbyNode node,
    StandbySettings settings,
    SourceCalls calls,
    ISourceClient client,
    TimeProvider time,
    Action<LogLevel, string> log)
{
    /// <summary>There is one file, so one snapshot at a time.</summary>
    private readonly SemaphoreSlim _snapshotting = new(1);
    private long _snapshots;
    private long _bumpedRevision;

    /// <summary>Of the source's last snapshot. etcd's hashes include it.</summary>
    public long BumpedRevision => Volatile.Read(ref _bumpedRevision);

    /// <summary>The snapshots downloaded since the start.</summary>
    public long Count => Volatile.Read(ref _snapshots);

    public static string DiffersAt(long revision) => $"the source's history differs from this cluster's at revision {revision}";

    /// <summary>Why a snapshot without a proven difference may still be of another history; null if copying it rests on no inference.</summary>
    public static string? DoubtOf(Snapshot snapshot, SnapshotComparison comparison)
    {
        var revision = snapshot.ViewBefore.Revision;
        return comparison.CommonRevision == revision ? null
            : snapshot.LaterBump is { } bump
                ? $"the source was restored and bumped to revision {bump}, and may lack this cluster's writes after revision {comparison.CommonRevision}"
            : comparison.UnprovenDeletes is > 0 and var keys
                ? $"the source has compacted beyond revision {revision} and lacks {keys} of this cluster's newest keys; it has either deleted them or was restored"
            : null;
    }

    /// <summary>One pass over a snapshot's records, whose progress is logged with the verb.</summary>
    public IEnumerable<StoreRecord> RecordsOf(EtcdDatabase database, string verb)
    {
        var bytes = 0L;
        foreach (var record in database.Records())
        {
            yield return record;
            if (bytes / SourceSnapshot.ProgressBytes != (bytes += record.Record.Length) / SourceSnapshot.ProgressBytes)
            {
                Report($"{verb} {bytes >> 20} MiB, up to revision {record.Revision.Main}");
            }
        }
    }

    /// <summary>Compares every record. If one differs, the cluster is diverged afterwards.</summary>
    public async Task<SnapshotComparison> CompareRecordsAsync(Snapshot snapshot, CancellationToken cancellationToken)
    {
        var database = snapshot.Database;
        var records = RecordsOf(database, "compared");
        var comparison = await node.RunLongAsync(
            () => new SnapshotComparison(snapshot.ViewBefore, records, database.CompactRevision, cancellationToken), cancellationToken).ConfigureAwait(false);
        if (comparison.DifferentRevision is { } different)
        {
            await calls.DivergeAsync(DiffersAt(different), cancellationToken).ConfigureAwait(false);
        }
        else
        {
            Volatile.Write(ref _bumpedRevision, database.BumpedRevision);
        }

        return comparison;
    }

    /// <exception cref="StandbyException">The snapshot cannot be stored or read.</exception>
    public async Task<T> WithSnapshotAsync<T>(Func<Snapshot, Task<T>> work, CancellationToken cancellationToken)
    {
        var path = settings.SnapshotPath;
        await _snapshotting.EnterAsync(time, cancellationToken).ConfigureAwait(false);
        try
        {
            var (view, users) = (node.View, node.Auth);
            var length = await calls.OnSourceAsync(
                client,
                source => source.Header.ClusterId == view.Standby?.SourceClusterId
                    ? SourceSnapshot.DownloadAsync(source, path, time, Report, cancellationToken)
                    : throw new StandbyException("the endpoints in --standby-of belong to different clusters"),
                cancellationToken).ConfigureAwait(false);
            Interlocked.Increment(ref _snapshots);
            log(LogLevel.InfoLevel, $"standby: downloaded a snapshot of {length} bytes from the source");
            using var database = await node.RunLongAsync(() => SourceSnapshot.Open(path, Report), cancellationToken)
                .ConfigureAwait(false);
            return await work(new Snapshot(database, view, users)).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is EtcdDataException or BboltCorruptedException or IOException or UnauthorizedAccessException)
        {
            throw new StandbyException($"cannot use the source's snapshot: {failure.Message}", failure);
        }
        finally
        {
            Delete(path);
            _snapshotting.Release();
        }
    }

    public void Delete(string path)
    {
        try
        {
            File.Delete(path);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            log(LogLevel.WarningLevel, $"standby: cannot delete {path}: {failure.Message}");
        }
    }

    private void Report(string progress) => log(LogLevel.InfoLevel, $"standby: {progress}");

    /// <summary>A snapshot, and this member's state from before it was requested, which the snapshot must therefore include.</summary>
    public sealed record Snapshot(EtcdDatabase Database, StoreView ViewBefore, AuthState UsersBefore)
    {
        /// <summary>
        /// The revision to which the source was raised after that state; null without a sign of that. etcd's bump
        /// leaves a record. Ours leaves none, but compacts further ahead than a standby can lag.
        /// </summary>
        public long? LaterBump => Database.BumpedRevision > ViewBefore.Revision ? Database.BumpedRevision
            : Database.CompactRevision - ViewBefore.Revision > BumpRequest.NoticedAbove ? Database.CompactRevision
            : null;
    }
}
