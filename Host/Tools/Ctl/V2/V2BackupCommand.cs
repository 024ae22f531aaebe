using ActorEtcd.Persistence;
using ActorEtcd.Persistence.Bbolt;
using ActorEtcd.Persistence.EtcdData;
using ActorEtcd.Persistence.Files;
using ActorEtcd.Persistence.Platform;

namespace ActorEtcd.Host.Tools.Ctl.V2;

/// <summary>
/// <c>backup</c>: copies the data of a member, or of a stopped member of etcd. A server that is started on the copy with
/// <c>--force-new-cluster</c> is the first member of a cluster with the same keys.
/// </summary>
internal static class V2BackupCommand
{
    private const string PartExtension = ".partial";

    public static Task RunAsync(V2Context context)
    {
        try
        {
            Run(PathOf(context, "data-dir"), context.Flags.Text("wal-dir"), PathOf(context, "backup-dir"), context.Flags.Text("backup-wal-dir"));
            return Task.CompletedTask;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or DataDirException or EtcdDataException or BboltCorruptedException)
        {
            throw V2Exception.Error(V2Exit.Error, FileFailure.Of(failure));
        }
    }

    private static string PathOf(V2Context context, string flag)
        => context.Flags.Text(flag) is { Length: > 0 } path
            ? DurableFiles.FullPath(path)
            : throw V2Exception.Error(V2Exit.Error, $"--{flag} required");

    private static void Run(string data, string wal, string backup, string backupWal)
    {
        var member = Path.Combine(data, "member");
        var copy = Path.Combine(backup, "member");
        var log = Path.Combine(member, "wal");
        if (!Directory.Exists(member))
        {
            throw V2Exception.Error(V2Exit.Error, $"open {member}: no such file or directory");
        }

        if (Path.Exists(copy))
        {
            throw V2Exception.Error(V2Exit.Error, $"{copy} exists");
        }

        using IDisposable? stopped = EtcdMemberDirectory.IsEtcd(data)
            ? EtcdDatabase.Open(EtcdMemberDirectory.DatabasePath(data))
            : TryLock(member);

        // A temporary name keeps a partial copy from being mistaken for a backup.
        var part = copy + PartExtension;
        if (Directory.Exists(part))
        {
            Directory.Delete(part, recursive: true);
        }

        var walCopy = backupWal.Length > 0 ? backupWal : Path.Combine(part, "wal");
        var earlier = FilesIn(walCopy);
        try
        {
            if (stopped is null)
            {
                CopyRunning(new RunningMemberCopy(member, wal.Length > 0 ? wal : log), part, backupWal);
            }
            else
            {
                Copy(member, part, except: log);
                Copy(wal.Length > 0 ? wal : log, walCopy);
            }

            DurableFiles.Rename(part, copy);
        }
        catch (IOException)
        {
            // Leave nothing that looks like a backup, or that is in the way of the next attempt.
            if (Directory.Exists(copy) && !Directory.Exists(part))
            {
                SystemCalls.Rename(copy, part);
            }

            FilesIn(walCopy).Except(earlier).ToList().ForEach(File.Delete);
            throw;
        }
    }

    /// <returns>Null if the member is running.</returns>
    private static DirectoryLock? TryLock(string member)
    {
        try
        {
            return DirectoryLock.Acquire(member);
        }
        catch (DirectoryLockedException)
        {
            return null;
        }
    }

    private static void CopyRunning(RunningMemberCopy source, string part, string backupWal)
    {
        // The copy is verified as a data directory of its own.
        var staging = part + PartExtension;
        if (Directory.Exists(staging))
        {
            Directory.Delete(staging, recursive: true);
        }

        source.WriteTo(staging);
        DurableFiles.Rename(Path.Combine(staging, "member"), part);
        Directory.Delete(staging);
        if (backupWal.Length > 0)
        {
            Copy(Path.Combine(part, "wal"), backupWal);
            Directory.Delete(Path.Combine(part, "wal"), recursive: true);
        }
    }

    private static string[] FilesIn(string directory) =>
        Directory.Exists(directory) ? Directory.GetFiles(directory, "*", SearchOption.AllDirectories) : [];

    private static void Copy(string from, string to, string? except = null)
    {
        DurableFiles.CreateDirectory(to);
        foreach (var file in Directory.EnumerateFiles(from))
        {
            var name = Path.GetFileName(file);
            if (name != DirectoryLock.FileName && !name.EndsWith(DurableFiles.TemporaryExtension, StringComparison.Ordinal))
            {
                CopyFile(file, Path.Combine(to, name));
            }
        }

        foreach (var directory in Directory.EnumerateDirectories(from).Where(directory => directory != except))
        {
            Copy(directory, Path.Combine(to, Path.GetFileName(directory)));
        }

        DurableFiles.FlushDirectory(to);
    }

    private static void CopyFile(string from, string to)
    {
        using var source = File.OpenRead(from);
        using var copy = OwnerOnly.Open(to, new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write });
        source.CopyTo(copy);
        DurableFiles.Fsync(copy);
    }
}
