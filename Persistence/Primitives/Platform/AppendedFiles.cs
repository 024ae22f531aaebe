using Microsoft.Win32.SafeHandles;

namespace ActorEtcd.Persistence.Platform;

/// <summary>What a log file needs while other programs truncate, move or write it.</summary>
internal static class AppendedFiles
{
    private const int LinksMax = 40;

    /// <summary>The path behind all symbolic links; null for a device or another name of a descriptor, such as standard output.</summary>
    public static string? TargetOf(string path)
    {
        for (var links = 0; links < LinksMax && !IsDevice(path); links++)
        {
            if (File.ResolveLinkTarget(path, returnFinalTarget: false) is not { } next)
            {
                return path;
            }

            path = next.FullName;
        }

        return null;
    }

    /// <summary>Whether the path still names the open file. The portable path can only compare their lengths.</summary>
    /// <param name="target">The result of <see cref="TargetOf"/> when the file was opened.</param>
    public static bool IsAt(SafeFileHandle file, string path, string target) => Os.IsLinux
        ? LinuxFiles.IsAt(file, path)
        : File.Exists(path) && new FileInfo(target) is { Exists: true } named && named.Length == RandomAccess.GetLength(file);

    private static bool IsDevice(string path)
        => (path.StartsWith("/dev/", StringComparison.Ordinal) && !path.StartsWith("/dev/shm/", StringComparison.Ordinal))
            || (path.StartsWith("/proc/", StringComparison.Ordinal) && Path.GetFileName(Path.GetDirectoryName(path)) == "fd");
}
