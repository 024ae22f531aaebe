using System.Formats.Tar;
using static System.IO.UnixFileMode;

namespace ActorEtcd.Host.Tools.Init;

/// <summary>A member's whole folder as a tar archive, which a new host of any release can unpack.</summary>
internal static class FolderArchive
{
    private const UnixFileMode Readable = UserRead | UserWrite | GroupRead;
    private const UnixFileMode Executable = Readable | UserExecute | GroupExecute;

    /// <remarks>Links are followed, because the host lacks their targets.</remarks>
    public static void Write(string folder, Stream output)
    {
        // Everything is read first. An archive that ends at an unreadable file would pass for complete.
        var paths = Directory.GetFileSystemEntries(folder, "*", SearchOption.AllDirectories).Prepend(folder);
        TarEntry[] entries = [.. paths.Order(StringComparer.Ordinal).Select(path => EntryOf(folder, path))];
        using var archive = new TarWriter(output, leaveOpen: true);
        Array.ForEach(entries, archive.WriteEntry);
    }

    // Root owns the files, so that the service's account cannot change what root and systemd read.
    private static GnuTarEntry EntryOf(string folder, string path)
    {
        var name = Path.GetRelativePath(folder, path).Replace(Path.DirectorySeparatorChar, '/');
        var entry = Directory.Exists(path)
            ? new GnuTarEntry(TarEntryType.Directory, name) { Mode = Executable }
            : new GnuTarEntry(TarEntryType.RegularFile, name)
            {
                DataStream = new MemoryStream(File.ReadAllBytes(path)),
                Mode = IsProgram(path) ? Executable : Readable,
            };
        (entry.UserName, entry.GroupName) = ("root", "etcd");

        // A host whose clock is behind would warn of each file that is dated now.
        entry.ModificationTime = File.GetLastWriteTimeUtc(path);
        return entry;
    }

    private static bool IsProgram(string path)
        => !OperatingSystem.IsWindows() && File.GetUnixFileMode(path).HasFlag(UserExecute);
}
