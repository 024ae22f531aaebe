using ActorEtcd.Persistence.DataDir;
using ActorEtcd.Persistence.Files;
using ActorEtcd.Persistence.Journal;

namespace ActorEtcd.Persistence.Import;

/// <summary>The files and directories that a restore or conversion works on. Reads only.</summary>
internal sealed class ImportPaths(string dataDirectory, string? walDirectory)
{
    /// <summary>The subdirectory of the WAL and snap directories that holds etcd's files during a conversion.</summary>
    public const string BackupName = "etcd.bak";

    public string Data { get; } = DurableFiles.FullPath(dataDirectory);

    public string Wal { get; } = DurableFiles.FullPath(walDirectory ?? Path.Combine(dataDirectory, "member", "wal"));

    public string Member => Path.Combine(Data, "member");

    public string Snap => Path.Combine(Member, "snap");

    public string Segments => Path.Combine(Member, "segments");

    public string Database => Path.Combine(Snap, "db");

    public string RestoreMarker => Path.Combine(Member, "restore-in-progress");

    public string ConversionMarker => Path.Combine(Member, "conversion-in-progress");

    /// <summary>With this extension, etcd also refuses to bootstrap an empty member on a partial import.</summary>
    public string WalMarker => Path.Combine(Wal, "import-in-progress" + WalSegment.Extension);

    /// <summary>Where etcd's member directory is kept after a conversion.</summary>
    public string KeptMember => Member + ".etcd";

    public string KeptWal => Wal == Data || Path.GetDirectoryName(Wal) == Member ? Path.Combine(KeptMember, "wal") : Wal + ".etcd";

    /// <summary>An import writes the metadata last.</summary>
    public bool IsCommitted => File.Exists(Path.Combine(Member, MetadataFile.FileName));

    public bool IsMemberMarked => File.Exists(RestoreMarker) || File.Exists(ConversionMarker);

    public bool IsMarked => IsMemberMarked || File.Exists(WalMarker);

    /// <summary>A conversion was killed after its commit, before the result was served, and the operator has put etcd's files back.</summary>
    public bool IsReverted => IsCommitted && File.Exists(ConversionMarker) && File.Exists(Database) && EtcdTraces.HasWal(Wal);

    /// <summary>The WAL files of either program, oldest first.</summary>
    public IEnumerable<string> WalFiles => FilesIn(Wal).Where(static file => WalSegment.TryParse(file, out _));

    public IEnumerable<string> EtcdWalFiles => WalFiles.Where(static file => !IsOurs(file));

    /// <summary>Where a later conversion moves the files that an earlier one kept.</summary>
    public static string Numbered(string kept, int number) => FormattableString.Invariant($"{kept}.{number}");

    /// <summary>Sorted by name; empty if the directory is missing.</summary>
    public static string[] FilesIn(string directory) =>
        Directory.Exists(directory) ? [.. Directory.GetFiles(directory).Order(StringComparer.Ordinal)] : [];

    /// <summary>Whether the path is a file, or a directory with a file at any depth.</summary>
    public static bool HoldsFiles(string path) =>
        Directory.Exists(path) ? Directory.EnumerateFiles(path, "*", SearchOption.AllDirectories).Any() : File.Exists(path);

    /// <summary>Both programs name WAL files and snapshots alike, so the magic number decides.</summary>
    public static bool IsOurs(string file)
    {
        using var handle = File.OpenHandle(file, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
        Span<byte> magic = stackalloc byte[8];
        return RandomAccess.Read(handle, magic, 0) == magic.Length && (magic.SequenceEqual("ActorWAL"u8) || magic.SequenceEqual("ActorSNP"u8));
    }
}
