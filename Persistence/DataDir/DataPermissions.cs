using ActorEtcd.Persistence.Files;
using ActorEtcd.Persistence.Import;
using ActorEtcd.Persistence.Journal;
using ActorEtcd.Persistence.Platform;

namespace ActorEtcd.Persistence.DataDir;

/// <summary>
/// Makes the files of a member private that an older release, etcd or a copy left open to others. All of <c>member</c> is ours. A
/// directory that a flag or a symbolic link points to may be shared, so it keeps its permissions, as do other files in it.
/// </summary>
internal static class DataPermissions
{
    /// <returns>A warning if some files stay open to others, otherwise null.</returns>
    public static string? Restrict(DataDirectory data) => Restrict(data, OwnerOnly.Restrict);

    /// <inheritdoc cref="Restrict(DataDirectory)"/>
    public static string? Restrict(DataDirectory data, Action<string> restrict)
    {
        List<string> failures = [];
        var member = new DirectoryInfo(data.MemberPath);
        if (member.Exists)
        {
            Try(member, member.LinkTarget is null ? Visit : VisitEntries);
        }

        foreach (var path in new[] { data.WalPath, data.SnapPath, data.SegmentsPath })
        {
            if (new DirectoryInfo(path) is { Exists: true } directory && (directory.LinkTarget is not null || (path == data.WalPath && data.HasSeparateWal)))
            {
                Try(directory, VisitOwnEntries);
            }
        }

        return failures.Count == 0 ? null
            : $"cannot make {failures.Count} of this member's files and directories private, such as {failures[0]}; "
                + "if other users must not read the data, make the member's user their owner and run chmod go= on them";

        void Visit(FileSystemInfo entry)
        {
            if (entry.LinkTarget is null && entry.Name != "lost+found")
            {
                Try(entry, own => restrict(own.FullName));
                Try(entry, VisitEntries);
            }
        }

        void VisitEntries(FileSystemInfo parent) => Array.ForEach(EntriesOf(parent), Visit);

        void VisitOwnEntries(FileSystemInfo parent) => Array.ForEach(Array.FindAll(EntriesOf(parent), IsOurs), Visit);

        void Try(FileSystemInfo entry, Action<FileSystemInfo> action)
        {
            try
            {
                action(entry);
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
            {
                failures.Add($"{entry.FullName}: {FileFailure.ReasonOf(failure)}");
            }
        }
    }

    private static FileSystemInfo[] EntriesOf(FileSystemInfo entry) => (entry as DirectoryInfo)?.GetFileSystemInfos() ?? [];

    // The second form has a suffix: a file that is incomplete, or that etcd has set aside.
    private static bool IsOurs(FileSystemInfo entry) => entry is DirectoryInfo
        ? entry.Name == ImportPaths.BackupName || entry.Name.StartsWith(Quarantine.Prefix, StringComparison.Ordinal)
        : entry.Name is DirectoryLock.FileName or WalSegment.PreparedName || IsData(entry.Name) || IsData(Path.GetFileNameWithoutExtension(entry.Name));

    private static bool IsData(string name) => DataFiles.IsWal(name) || DataFiles.IsCheckpoint(name) || DataFiles.IsSegment(name);
}
