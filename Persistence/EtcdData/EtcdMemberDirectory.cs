using System.Collections.Immutable;
using System.Globalization;
using ActorEtcd.Persistence.Files;
using ActorEtcd.V2;
using ActorEtcd.Wire;

namespace ActorEtcd.Persistence.EtcdData;

/// <summary>
/// Reads the data directory of a stopped etcd, 3.4 to 3.7: the database, which lags behind the log; the newest snapshot
/// file, which holds the membership at its index; and the log after that index. It modifies nothing.
/// </summary>
internal static class EtcdMemberDirectory
{
    /// <summary>Whether the directory was made by etcd.</summary>
    public static bool IsEtcd(string dataDirectory) => File.Exists(DatabasePath(dataDirectory));

    public static string SnapPath(string dataDirectory) => Path.Combine(dataDirectory, "member", "snap");

    public static string DatabasePath(string dataDirectory) => Path.Combine(SnapPath(dataDirectory), "db");

    public static string WalPath(string dataDirectory) => Path.Combine(dataDirectory, "member", "wal");

    /// <summary>Takes a shared lock on the database, if there is one, so that no etcd can start on it.</summary>
    /// <exception cref="EtcdDataException">etcd is running.</exception>
    public static IDisposable? LockDatabase(string dataDirectory)
    {
        var path = DatabasePath(dataDirectory);
        try
        {
            // A conversion moves the file while it is locked, which Windows allows only with the second flag.
            const FileShare Shared = FileShare.Read | FileShare.Delete;
            return File.Exists(path) ? File.OpenHandle(path, FileMode.Open, FileAccess.Read, Shared) : null;
        }
        catch (IOException failure)
        {
            throw new EtcdDataException($"cannot lock {path}; if a running etcd uses it, stop that etcd and try again", failure);
        }
    }

    /// <param name="walDirectory">The WAL directory, if it is outside the data directory.</param>
    /// <exception cref="EtcdDataException">etcd is still running, or its files are corrupt or incomplete.</exception>
    /// <exception cref="Bbolt.BboltCorruptedException">The database is corrupt.</exception>
    public static EtcdMemberState Read(string dataDirectory, string? walDirectory = null)
    {
        DanglingLinkException.ThrowIfAny(SnapPath(dataDirectory), walDirectory ?? WalPath(dataDirectory));
        if (!IsEtcd(dataDirectory))
        {
            throw new EtcdDataException($"{dataDirectory} is not an etcd data directory: {DatabasePath(dataDirectory)} does not exist");
        }

        // Before the log is read: an etcd that is shutting down may still vote and append.
        using var stopped = LockDatabase(dataDirectory);
        var wal = walDirectory ?? WalPath(dataDirectory);
        var summary = EtcdWalSummary.Read(wal);
        var marks = summary.Snapshots.Where(mark => mark.Index <= summary.State.Commit).ToArray();
        var snapshot = EtcdSnapshotFile.FindNewest(SnapPath(dataDirectory), marks);
        var database = OpenDatabase(dataDirectory, snapshot);
        try
        {
            return Read(summary, snapshot, database, wal);
        }
        catch
        {
            database.Dispose();
            throw;
        }
    }

    // A member that received a snapshot keeps its database beside the old one until it has switched to it.
    private static EtcdDatabase OpenDatabase(string dataDirectory, EtcdSnapshotFile? snapshot)
    {
        var database = EtcdDatabase.Open(DatabasePath(dataDirectory));
        if (snapshot is null || snapshot.Index <= database.ConsistentIndex)
        {
            return database;
        }

        var index = database.ConsistentIndex;
        database.Dispose();
        var sent = Path.Combine(
            SnapPath(dataDirectory), string.Create(CultureInfo.InvariantCulture, $"{snapshot.Index:x16}.snap.db"));
        return File.Exists(sent)
            ? EtcdDatabase.Open(sent)
            : throw new EtcdDataException($"{DatabasePath(dataDirectory)} is at entry {index}, before the snapshot {snapshot.Path}");
    }

    private static EtcdMemberState Read(
        EtcdWalSummary summary, EtcdSnapshotFile? snapshot, EtcdDatabase database, string wal)
    {
        var baseIndex = Math.Max(database.ConsistentIndex, snapshot?.Index ?? 0);
        var membersAt = snapshot?.Index ?? 0;
        var log = EtcdWalEntries.Read(
            wal,
            entry => entry.Index > baseIndex || (entry.Index > membersAt && ConcernsMembersOrV2(entry)),
            mark: baseIndex);
        var tail = log.Entries.Where(entry => entry.Index > baseIndex).ToImmutableArray();
        CheckWhole(tail, baseIndex, Math.Max(log.LastIndex, summary.Snapshots.Select(static mark => mark.Index).DefaultIfEmpty(0).Max()), wal);

        // Without a snapshot file, the membership comes from the start of the log or from the database.
        var isInLog = snapshot is not null || log.Entries is [{ Index: 1 }, ..];
        var membership = snapshot is not null ? MembershipOf(snapshot, database) : isInLog ? EtcdMembership.Empty : MembershipOf(database);
        membersAt = isInLog ? membersAt : baseIndex;
        var begin = membership;
        var commit = Math.Max(summary.State.Commit, baseIndex);
        membership = Follow(membership, log.Entries.Where(entry => entry.Index > membersAt && entry.Index <= commit));
        if (membership.Configuration.IsSoleVoter(summary.MemberId))
        {
            // A sole voter's durable entries are committed, even if its commit index was not written yet.
            membership = Follow(membership, tail.Where(entry => entry.Index > commit));
            commit = tail.IsEmpty ? commit : tail[^1].Index;
        }

        var changes = log.Entries.Where(entry => entry.Index > membersAt && entry.Index <= commit);
        var v2 = isInLog ? EtcdV2Keys.Follow(snapshot?.V2 ?? V2State.Initial, begin, changes) : V2State.Initial;
        if (!membership.Members.ContainsKey(summary.MemberId))
        {
            throw new EtcdDataException($"member {summary.MemberId} is not, or no longer, a member of its cluster");
        }

        return new EtcdMemberState
        {
            Database = database,
            ClusterId = summary.ClusterId,
            Self = summary.MemberId,
            HardState = summary.State,
            BaseIndex = baseIndex,
            BaseTerm = TermAt(baseIndex, log, snapshot, database),
            Committed = [.. tail.Where(entry => entry.Index <= commit)],
            Uncommitted = [.. tail.Where(entry => entry.Index > commit)],
            Membership = membership.CompletedBy(database),
            V2 = v2,
            Notices = summary.TornTail is { } torn ? [torn] : [],
        };
    }

    private static bool ConcernsMembersOrV2(EtcdLogEntry entry)
    {
        try
        {
            return entry.Type != EtcdEntryType.Normal || EtcdRequest.FindV2(entry.Data) is not null;
        }
        catch (MalformedMessageException malformed)
        {
            throw new EtcdDataException($"entry {entry.Index} of the write-ahead log cannot be read: {malformed.Message}", malformed);
        }
    }

    private static EtcdRequest Classify(EtcdLogEntry entry)
    {
        try
        {
            return EtcdRequest.Classify(entry.Data);
        }
        catch (MalformedMessageException malformed)
        {
            throw new EtcdDataException($"entry {entry.Index} of the write-ahead log cannot be read: {malformed.Message}", malformed);
        }
    }

    private static void CheckWhole(ImmutableArray<EtcdLogEntry> tail, long baseIndex, long lastIndex, string wal)
    {
        if (lastIndex < baseIndex)
        {
            throw new EtcdDataException($"the write-ahead log in {wal} ends at entry {lastIndex}, before the database's applied entry {baseIndex}");
        }

        for (var position = 0; position < tail.Length; position++)
        {
            if (tail[position].Index != baseIndex + 1 + position)
            {
                throw new EtcdDataException($"the write-ahead log in {wal} lacks entry {baseIndex + 1 + position}");
            }
        }
    }

    private static EtcdMembership MembershipOf(EtcdSnapshotFile snapshot, EtcdDatabase database)
        => EtcdMembership.Of(snapshot.Configuration, snapshot.Members.Count > 0 ? snapshot.Members : database.Members);

    private static EtcdMembership MembershipOf(EtcdDatabase database) => EtcdMembership.Of(
        database.Configuration ?? throw new EtcdDataException($"neither the write-ahead log nor {database.Path} contains the cluster membership"),
        database.Members);

    private static EtcdMembership Follow(EtcdMembership membership, IEnumerable<EtcdLogEntry> entries)
    {
        foreach (var entry in entries)
        {
            if (entry.Type != EtcdEntryType.Normal)
            {
                membership = membership.Apply(entry);
            }
            else if (Classify(entry).Attributes is { } attributes)
            {
                membership = membership.SetAttributes(attributes);
            }
        }

        return membership;
    }

    private static long TermAt(long index, EtcdWalEntries log, EtcdSnapshotFile? snapshot, EtcdDatabase database)
    {
        var term = index == 0 ? 0
            : log.TermAtMark > 0 ? log.TermAtMark
            : snapshot?.Index == index ? snapshot.Term
            : database.ConsistentIndex == index ? database.Term
            : 0;
        return term > 0 || index == 0
            ? term
            : throw new EtcdDataException($"neither the log nor the database contains the term of entry {index}");
    }
}
