using ActorEtcd.Persistence.Files;
using ActorEtcd.Persistence.Import;

namespace ActorEtcd.Host.Member.Compatibility;

/// <summary>
/// Undoes a conversion that release 0.1.0 left unfinished. It built <c>member.converted</c> and then renamed whole directories,
/// the WAL first. That copy is never used, because etcd may have run since.
/// </summary>
internal static class LegacyConversion
{
    public static bool IsPending(ImportPaths paths) => Directory.Exists(paths.Member + ".converted");

    public static void RollBack(ImportTransaction transaction)
    {
        var paths = transaction.Paths;
        if (!IsPending(paths))
        {
            return;
        }

        if (Directory.Exists(paths.KeptMember) && !paths.EtcdWalFiles.Any())
        {
            foreach (var entry in Directory.GetFileSystemEntries(paths.KeptMember).Order(StringComparer.Ordinal))
            {
                transaction.Step(() => DurableFiles.Rename(entry, Path.Combine(paths.Member, Path.GetFileName(entry))));
            }

            Directory.Delete(paths.KeptMember);
        }

        if (Directory.Exists(paths.Wal + ".etcd") && !paths.EtcdWalFiles.Any())
        {
            if (Directory.Exists(paths.Wal))
            {
                transaction.Step(() => DurableFiles.Rename(paths.Wal, paths.Wal + ".converting"));
            }

            transaction.Step(() => DurableFiles.Rename(paths.Wal + ".etcd", paths.Wal));
        }
    }

    /// <summary>Only after the new conversion has committed.</summary>
    public static void DeleteLeftovers(ImportPaths paths)
    {
        string[] leftovers = [paths.Member + ".converted", paths.Member + ".converting", paths.Wal + ".converting"];
        foreach (var directory in leftovers.Where(Directory.Exists))
        {
            Directory.Delete(directory, recursive: true);
            DurableFiles.FlushDirectory(Path.GetDirectoryName(directory)!);
        }
    }
}
