using ActorEtcd.Host.Member.Import;
using ActorEtcd.Persistence.DataDir;
using ActorEtcd.Persistence.Files;
using ActorEtcd.Persistence.Import;

namespace ActorEtcd.Host.Member.Lifecycle;

/// <summary>
/// Refuses directories that would pass as empty or corrupt although their data is intact, only not where or what the member expects.
/// It runs before the directory is locked, because locking creates <c>member</c>.
/// </summary>
internal static class LayoutCheck
{
    /// <exception cref="StartRefusedException">The member must not start.</exception>
    /// <exception cref="DanglingLinkException">A volume is missing.</exception>
    public static void Run(StartupSettings settings)
    {
        var paths = new ImportPaths(settings.DataDirectory, settings.WalDirectory);
        DanglingLinkException.ThrowIfAny(paths.Snap, paths.Segments, paths.Wal);
        if (EtcdConversion.IsPending(paths))
        {
            return;
        }

        // A member that was started one level too deep in the past has its own data there, and keeps starting.
        var misplaced = DataDirectory.HoldsOwnData(paths.Data) ? null : TooDeep(paths) ?? (settings.IsJoining ? null : OnlyOriginals(paths));
        if ((misplaced ?? EtcdTraces.ConflictIn(paths.Member, paths.Wal, "--wal-dir")) is { } fault)
        {
            throw new StartRefusedException($"data directory {settings.DataDirectory} cannot be used: {fault}");
        }
    }

    private static string? TooDeep(ImportPaths paths)
    {
        var member = Path.GetDirectoryName(paths.Data) is { } parent && Path.GetFileName(parent) == "member" && HoldsMemberFiles(parent, paths) ? parent : paths.Data;
        return !HoldsMemberFiles(member, paths) ? null
            : Path.GetFileName(member) == "member" ? $"{member} is the member directory of another data directory; start with --data-dir {Path.GetDirectoryName(member)}"
            : $"it holds a member's files, which belong in its subdirectory member; move them to {paths.Member}, or correct --data-dir";
    }

    private static bool HoldsMemberFiles(string directory, ImportPaths paths)
    {
        string[] FilesOf(string part) => ImportPaths.FilesIn(Path.Combine(directory, part));
        return FilesOf("snap").Any(static file => Path.GetFileName(file) == "db" || DataFiles.IsCheckpoint(file))
            || FilesOf("segments").Any(DataFiles.IsSegment)
            || (Path.Combine(directory, "wal") != paths.Wal && FilesOf("wal").Any(DataFiles.IsWal))
            || (File.Exists(Path.Combine(directory, MetadataFile.FileName)) && File.Exists(Path.Combine(directory, MembersFile.FileName)));
    }

    private static string? OnlyOriginals(ImportPaths paths) =>
        Array.Find([paths.KeptMember, ImportTransaction.BackupIn(paths.Snap), ImportPaths.Numbered(paths.KeptMember, 1)], ImportPaths.HoldsFiles) is { } kept
            ? $"it holds only {kept}, etcd's files from before a conversion, and the converted data in {paths.Member} is gone. Put that data back, "
                + "restore a backup with `etcdutl snapshot restore FILE --data-dir NEW_DIR`, or start with --initial-cluster-state=existing to get "
                + $"the data from the other members. To lose every write since the conversion, move etcd's files back to {paths.Snap} and {paths.Wal}; "
                + $"to start empty, move {kept} elsewhere"
            : null;
}
