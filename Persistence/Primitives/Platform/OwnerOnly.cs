using System.Diagnostics.CodeAnalysis;
using Microsoft.Win32.SafeHandles;

namespace ActorEtcd.Persistence.Platform;

/// <summary>
/// Creates files and directories that only their owner may access, whatever the umask. On Windows they inherit the parent's permissions.
/// </summary>
internal static class OwnerOnly
{
    /// <summary>For system calls.</summary>
    public const int FileBits = (int)ReadWrite;

    private const UnixFileMode ReadWrite = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    private const UnixFileMode Shared = UnixFileMode.GroupRead | UnixFileMode.GroupWrite | UnixFileMode.GroupExecute
        | UnixFileMode.OtherRead | UnixFileMode.OtherWrite | UnixFileMode.OtherExecute;

    /// <summary>Creates the directory and its missing parents. One that exists keeps its permissions.</summary>
    public static void CreateDirectory(string path)
    {
        if (OperatingSystem.IsWindows())
        {
            Directory.CreateDirectory(path);
            return;
        }

        // The runtime applies the mode only to the last directory of the path.
        if (Path.GetDirectoryName(Path.GetFullPath(path)) is { } parent && !Path.Exists(parent))
        {
            CreateDirectory(parent);
        }

        Directory.CreateDirectory(path, ReadWrite | UnixFileMode.UserExecute);
    }

    /// <summary>Creates a file for writing. One that exists is deleted first, because others may own it or have it open.</summary>
    public static FileStream CreateFile(string path)
    {
        if (File.Exists(path))
        {
            File.Delete(path);
        }

        return Open(path, new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write });
    }

    /// <summary>Opens a file. One that exists keeps its permissions.</summary>
    public static FileStream Open(string path, FileStreamOptions options)
    {
        if (!OperatingSystem.IsWindows() && options.Mode is not (FileMode.Open or FileMode.Truncate))
        {
            options.UnixCreateMode = ReadWrite;
        }

        return new FileStream(path, options);
    }

    /// <inheritdoc cref="Open"/>
    [SuppressMessage("Reliability", "CA2000", Justification = "Only a stream can set the mode. Unbuffered, it holds nothing but the handle.")]
    public static SafeFileHandle OpenHandle(string path, FileMode mode, FileAccess access, FileShare share = FileShare.Read)
        => Open(path, new FileStreamOptions { Mode = mode, Access = access, Share = share, BufferSize = 0 }).SafeFileHandle;

    /// <summary>Gives a file the permissions of another, where the file system allows it.</summary>
    public static void CopyMode(string from, string to)
    {
        try
        {
            if (!OperatingSystem.IsWindows())
            {
                File.SetUnixFileMode(to, File.GetUnixFileMode(from));
            }
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The file stays private.
        }
    }

    /// <summary>Takes all permissions of group and others from a file or directory.</summary>
    /// <exception cref="IOException">The file system does not allow it.</exception>
    /// <exception cref="UnauthorizedAccessException">Another user owns it.</exception>
    public static void Restrict(string path)
    {
        if (OperatingSystem.IsWindows() || (File.GetUnixFileMode(path) & Shared) == 0)
        {
            return;
        }

        File.SetUnixFileMode(path, File.GetUnixFileMode(path) & ~Shared);
        if ((File.GetUnixFileMode(path) & Shared) != 0)
        {
            throw new IOException("the file system ignores permissions");
        }
    }
}
