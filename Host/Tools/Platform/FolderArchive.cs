using System.Formats.Tar;
using static System.IO.UnixFileMode;

namespace ActorEtcd.Host.Tools.Platform;

/// <summary>A member's whole folder as a tar archive, which a new host of any release can unpack.</summary>
internal static class FolderArchive
{
    private const UnixFileMode Readable = UserRead | UserWrite | GroupRead;
    private const UnixFileMode Executable = Readable | UserExecute | GroupExecute;

    public static void Write(string folder, Stream output)
    {
        // Everything is read first. An archive that ends at an unreadable file would pass for complete.
        TarEntry[] entries = [.. DirectoryEntries(new DirectoryInfo(folder), ".")];
        using var archive = new TarWriter(output, leaveOpen: true);
        Array.ForEach(entries, archive.WriteEntry);
    }

    private static IEnumerable<TarEntry> DirectoryEntries(DirectoryInfo directory, string name) => directory
        .EnumerateFileSystemInfos()
        .SelectMany(item => EntriesOf(item, $"{name}/{item.Name}"))
        .Prepend(Entry(TarEntryType.Directory, directory, name, Executable));

    // Links stay links, as with tar. Their targets may exist only on the host, or be secrets of the workstation.
    private static IEnumerable<TarEntry> EntriesOf(FileSystemInfo item, string name)
    {
        if (item.LinkTarget is { } target)
        {
            var link = Entry(TarEntryType.SymbolicLink, item, name, Executable);
            link.LinkName = target;
            return [link];
        }

        if (item is DirectoryInfo directory)
        {
            return DirectoryEntries(directory, name);
        }

        var isProgram = !OperatingSystem.IsWindows() && item.UnixFileMode.HasFlag(UserExecute);
        var file = Entry(TarEntryType.RegularFile, item, name, isProgram ? Executable : Readable);
        file.DataStream = new MemoryStream(File.ReadAllBytes(item.FullName));
        return [file];
    }

    // Root owns the files, so that the service's account cannot change what root and systemd read.
    private static GnuTarEntry Entry(TarEntryType type, FileSystemInfo item, string name, UnixFileMode mode)
        => new(type, name)
        {
            UserName = "root",
            GroupName = "etcd",
            Mode = mode,
            ModificationTime = item.LastWriteTimeUtc,
        };
}
