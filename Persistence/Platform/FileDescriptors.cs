using System.Runtime.InteropServices;

namespace ActorEtcd.Persistence.Platform;

/// <summary>The process's limit of open files.</summary>
internal static partial class FileDescriptors
{
    // RLIMIT_NOFILE on Linux.
    private const int OpenFiles = 7;
    private const string OpenDirectory = "/proc/self/fd";

    /// <summary>Raises the soft limit to the hard limit, as Go programs and the JIT runtime do, but native programs do not.</summary>
    /// <returns>The soft limit; <see cref="int.MaxValue"/> if it is unknown.</returns>
    public static long RaiseLimit()
    {
        if (!Os.IsLinux || GetLimit(OpenFiles, out Limit limit) != 0)
        {
            return int.MaxValue;
        }

        bool isRaised = limit.Soft < limit.Hard && SetLimit(OpenFiles, new Limit(limit.Hard, limit.Hard)) == 0;
        return (long)Math.Min(isRaised ? limit.Hard : limit.Soft, int.MaxValue);
    }

    /// <summary>How many more files the process can open.</summary>
    public static long Available() => RaiseLimit() - (Count() ?? 0);

    /// <summary>How many files the process has open; null if that is unknown.</summary>
    public static int? Count()
    {
        try
        {
            return Os.IsLinux ? Directory.EnumerateFileSystemEntries(OpenDirectory).Count() : null;
        }
        catch (IOException)
        {
            return null;
        }
    }

    /// <summary>The soft limit; null if it is unknown.</summary>
    public static double? SoftLimit() =>
        !Os.IsLinux || GetLimit(OpenFiles, out Limit limit) != 0 ? null : limit.Soft == nuint.MaxValue ? double.PositiveInfinity : limit.Soft;

    [LibraryImport("libc", EntryPoint = "getrlimit")]
    private static partial int GetLimit(int resource, out Limit limit);

    [LibraryImport("libc", EntryPoint = "setrlimit")]
    private static partial int SetLimit(int resource, in Limit limit);

    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct Limit(nuint Soft, nuint Hard);
}
