using ActorEtcd.Persistence.Files;

namespace ActorEtcd.Persistence.DataDir;

/// <summary>
/// What etcd 3.5 does to a directory of ours before it fails to start there: it renames the checkpoints, and empties the last WAL file
/// after copying it. The data is intact under the new names.
/// </summary>
internal static class EtcdRepairs
{
    public const string Suffix = ".broken";

    /// <summary>The files that etcd has set aside, and whose original names are unused or empty.</summary>
    public static string[] FilesIn(DataDirectory data) =>
    [
        .. Checkpoints(data).Where(path => !data.Files.Exists(OriginalOf(path))),
        .. Wal(data).Where(path => IsEmpty(data.Files, OriginalOf(path))),
    ];

    public static IEnumerable<string> Checkpoints(DataDirectory data) => SetAside(data, data.SnapPath, DataFiles.IsCheckpoint);

    public static IEnumerable<string> Wal(DataDirectory data) => SetAside(data, data.WalPath, DataFiles.IsWal);

    private static IEnumerable<string> SetAside(DataDirectory data, string directory, Func<string, bool> isOurs) =>
        data.Files.ListIfExists(directory).Where(path => path.EndsWith(Suffix, StringComparison.Ordinal) && isOurs(OriginalOf(path)));

    private static string OriginalOf(string path) => path[..^Suffix.Length];

    private static bool IsEmpty(IWalFileSystem files, string path)
    {
        using var file = files.Exists(path) ? files.Open(path) : null;
        return file?.Length == 0;
    }
}
