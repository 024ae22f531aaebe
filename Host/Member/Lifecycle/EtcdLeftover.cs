using ActorEtcd.Persistence.DataDir;

namespace ActorEtcd.Host.Member.Lifecycle;

/// <summary>
/// The empty database that etcd creates when it is started on one of our directories by mistake. It must not keep its name: backup
/// scripts would copy it.
/// </summary>
internal static class EtcdLeftover
{
    private const int SectorBytes = 512;
    private const int HashBytes = 32;

    public static string PathIn(DataDirectory data) => Path.Combine(data.SnapPath, "db");

    /// <summary>Whether the file is a saved snapshot instead, which has a SHA-256 after its last page.</summary>
    public static bool IsSnapshot(DataDirectory data)
    {
        using var file = data.Files.Exists(PathIn(data)) ? data.Files.Open(PathIn(data)) : null;
        return file?.Length % SectorBytes == HashBytes;
    }

    /// <returns>The new path; null if there is no such file.</returns>
    public static string? Rename(DataDirectory data)
    {
        if (!data.Files.Exists(PathIn(data)))
        {
            return null;
        }

        var target = Enumerable.Range(1, int.MaxValue).Select(number => $"{PathIn(data)}.ignored-{number}").First(path => !data.Files.Exists(path));
        data.Files.Rename(PathIn(data), target);
        data.Files.FlushDirectory(data.SnapPath);
        return target;
    }
}
