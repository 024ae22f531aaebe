using System.Globalization;
using System.Text;
using ActorEtcd.Persistence.DataDir;
using ActorEtcd.Persistence.EtcdData;
using ActorEtcd.Persistence.Files;
using ActorEtcd.Persistence.Import;
using ActorEtcd.Persistence.Journal;
using ActorEtcd.Persistence.Segments;
using ActorEtcd.Problems;

namespace ActorEtcd.Persistence.Salvage;

/// <summary>The files of a dead member. Salvage opens them for reading only.</summary>
/// <param name="Member">A member directory or a quarantine directory.</param>
/// <param name="Wal">Its WAL directory.</param>
internal sealed record SalvageSource(string Member, string Wal)
{
    public IEnumerable<string> WalFiles => ImportPaths.FilesIn(Wal).Where(static file => WalSegment.TryParse(file, out _));

    /// <summary>Includes those that etcd, started here by mistake, renamed to <c>.broken</c>.</summary>
    public IEnumerable<string> ManifestFiles => ImportPaths.FilesIn(PartOf(Member, "snap"))
        .Where(static file => Path.GetFileName(file).StartsWith("raft-", StringComparison.Ordinal));

    public IEnumerable<string> SegmentFiles => ImportPaths.FilesIn(PartOf(Member, "segments"))
        .Where(static file => Path.GetExtension(file) == FileSegmentStorage.Extension);

    /// <summary>Whether the member had lost its log, and had not yet got it back from its peers.</summary>
    public bool WasRecovering
        => File.Exists(Path.Combine(Member, LostLogFile.FileName)) || ReadMetadata() is { HasLostLog: true };

    /// <summary>Whether that recovery began only because a peer had seen newer files than these.</summary>
    public bool IsOutdated => Path.Combine(Member, LostLogFile.FileName) is var marker && File.Exists(marker)
        && Encoding.UTF8.GetString(Read(marker)).Contains(LostLogFile.Outdated, StringComparison.Ordinal)
        && !HasOtherData;

    public IEnumerable<string> DataFiles => ManifestFiles.Concat(SegmentFiles).Concat(WalFiles);

    /// <summary>Whether there is at most the empty WAL of a member that has waited for its peers.</summary>
    public bool IsBlank => !ManifestFiles.Any() && !SegmentFiles.Any() && WalFiles.All(IsEmptyWal) && !HadMoreWal;

    /// <summary>Whether etcd's database, or a quarantine that the peers have not made up for, lies here too.</summary>
    public bool HasOtherData => File.Exists(Path.Combine(Member, "snap", "db"))
        || (WasRecovering && Directory.EnumerateDirectories(Member).Any(IsQuarantine));

    // After a crash before the first write, the mark counts the WAL's file but no record.
    private bool HadMoreWal => ReadMetadata()?.Mark?.Wal is { } mark
        && (mark.Records > 0 || mark.Files > WalFiles.Count());

    private bool HoldsOurFiles => File.Exists(Path.Combine(Member, MetadataFile.FileName))
        || ManifestFiles.Any() || SegmentFiles.Any() || WalFiles.Any(ImportPaths.IsOurs);

    /// <summary>The member that the path refers to, or null if the path is to be read as a snapshot file.</summary>
    /// <exception cref="EtcdDataException">It is a directory without data of ActorEtcd, or etcd has run on it.</exception>
    public static SalvageSource? Find(string path, string? walDirectory)
    {
        var full = DurableFiles.FullPath(path);
        if (Directory.Exists(full))
        {
            var inner = Path.Combine(full, "member");
            DanglingLinkException.ThrowIfAny(inner);
            var source = At(Directory.Exists(inner) ? inner : full, walDirectory);
            var database = Path.Combine(source.Member, "snap", "db");
            return source.HoldsOurFiles && !source.IsPartialImport ? source.WithoutEtcdData() : throw new EtcdDataException(File.Exists(database)
                ? $"{path} is a data directory of etcd: convert it with `etcdutl migrate --from`, "
                    + $"or run `etcdutl snapshot restore {ShellWord.Of(database)} --skip-hash-check`"
                : $"{path} is a directory that holds no member's data: pass a snapshot file or a data directory");
        }

        // A snapshot file may be a link too.
        if (new FileInfo(full) is { LinkTarget: not null } link && link.ResolveLinkTarget(returnFinalTarget: true) is { Exists: false })
        {
            DanglingLinkException.ThrowIfAny(full);
        }

        // etcd's runbook names member/snap/db. We have no such file, except the empty one that a mistaken start of etcd leaves.
        var isRunbookPath = full.EndsWith(Path.DirectorySeparatorChar + Path.Combine("snap", "db"), StringComparison.Ordinal);
        return isRunbookPath && !(File.Exists(full) && SnapshotHash.IsPresent(full))
            && At(Path.GetDirectoryName(Path.GetDirectoryName(full))!, walDirectory) is { IsPartialImport: false, HoldsOurFiles: true } member
            ? member.WithoutEtcdData()
            : null;
    }

    /// <summary>Null unless the path is a data directory of etcd, or the <c>member</c> in one.</summary>
    public static SalvageSource? FindEtcd(string path, string? walDirectory)
    {
        var full = DurableFiles.FullPath(path);
        var isInner = Path.GetFileName(full) == "member" && !EtcdMemberDirectory.IsEtcd(full);
        var data = isInner ? Path.GetDirectoryName(full)! : full;
        var source = EtcdMemberDirectory.IsEtcd(data) ? At(Path.Combine(data, "member"), walDirectory) : null;
        return source is { HoldsOurFiles: false } or { IsPartialImport: true } ? source : null;
    }

    /// <summary>
    /// Reads a whole file, with zeros for unreadable sectors, or the copy of one that etcd has emptied. A file that cannot be opened is
    /// an error, not a loss.
    /// </summary>
    public static byte[] Read(string path) => Read(path, out _);

    /// <summary>For a WAL, in which zeros look like space that was never written.</summary>
    public static byte[] Read(string path, out int endOfUnreadable)
    {
        using var file = File.OpenHandle(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
        var length = checked((int)RandomAccess.GetLength(file));
        return length == 0 && File.Exists(path + EtcdRepairs.Suffix)
            ? Read(path + EtcdRepairs.Suffix, out endOfUnreadable)
            : FileBytes.ReadWhatIsThere(path, length, out endOfUnreadable);
    }

    public string SegmentPath(long id) =>
        Path.Combine(PartOf(Member, "segments"), id.ToString("x16", CultureInfo.InvariantCulture) + FileSegmentStorage.Extension);

    /// <summary>Takes a shared lock, so that the member cannot start while it is read.</summary>
    /// <exception cref="EtcdDataException">The member is running.</exception>
    public IDisposable? Lock()
    {
        var path = Path.Combine(Member, DirectoryLock.FileName);
        try
        {
            return File.Exists(path) ? File.OpenHandle(path, FileMode.Open, FileAccess.Read, FileShare.Read) : null;
        }
        catch (IOException failure)
        {
            throw new EtcdDataException($"{Member} is in use by a running member: stop it, or run `etcdctl snapshot save`", failure);
        }
    }

    /// <summary>Null if it is missing or corrupt.</summary>
    /// <exception cref="DataDirForeignException">A newer release wrote the directory.</exception>
    public DataDirMetadata? ReadMetadata()
    {
        try
        {
            var path = Path.Combine(Member, MetadataFile.FileName);
            var metadata = File.Exists(path) ? MetadataFile.Decode(Member, Read(path)) : null;
            var isMarkVoid = metadata?.Mark is { } mark && Quarantine.IsFromFirstRelease(DiskFileSystem.Instance, Member, mark.NextQuarantine);
            return isMarkVoid ? metadata! with { Mark = null } : metadata;
        }
        catch (DataDirCorruptedException)
        {
            return null;
        }
    }

    private bool IsPartialImport =>
        new ImportPaths(Path.GetDirectoryName(Member) ?? Member, Wal) is { IsMemberMarked: true, IsCommitted: false } paths && paths.Member == Member;

    private SalvageSource WithoutEtcdData() =>
        EtcdTraces.ConflictIn(Member, Wal, "--source-wal-dir") is { } conflict
            ? throw new EtcdDataException(conflict.Line)
            : this;

    private static bool IsEmptyWal(string path)
        => Read(path, out var endOfUnreadable).AsSpan().LastIndexOfAnyExcept((byte)0) < WalSegmentHeader.Size
            && endOfUnreadable == 0;

    private static bool IsQuarantine(string member) => Path.GetFileName(member).StartsWith("damaged-", StringComparison.Ordinal);

    // Files on another file system are quarantined inside their own directory.
    private static string PartOf(string member, string part) =>
        IsQuarantine(member) && Path.Combine(Path.GetDirectoryName(member)!, part, Path.GetFileName(member)) is var inPlace && Directory.Exists(inPlace)
            ? inPlace
            : Path.Combine(member, part);

    private static SalvageSource At(string member, string? walDirectory)
    {
        DanglingLinkException.ThrowIfAny(Path.Combine(member, "snap"), Path.Combine(member, "segments"), walDirectory ?? Path.Combine(member, "wal"));
        if (walDirectory is null)
        {
            return new SalvageSource(member, PartOf(member, "wal"));
        }

        // The WAL of a quarantine is below or beside the member's WAL directory, which by now holds a different log.
        var wal = DurableFiles.FullPath(walDirectory);
        var name = Path.GetFileName(member);
        string[] candidates = IsQuarantine(member) ? [Path.Combine(wal, name), $"{wal}.{name}", wal] : [wal];
        return new SalvageSource(
            member, Array.Find(candidates, Directory.Exists) ?? throw new EtcdDataException($"source WAL directory {walDirectory} does not exist"));
    }
}
