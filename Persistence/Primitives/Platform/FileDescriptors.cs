namespace ActorEtcd.Persistence.Platform;

/// <summary>The process's limit of open files.</summary>
internal static class FileDescriptors
{
    private const string OpenDirectory = "/proc/self/fd";

    /// <summary>Raises the soft limit to the hard limit, as Go programs and the JIT runtime do, but native programs do not.</summary>
    /// <returns>The soft limit; <see cref="int.MaxValue"/> if it is unknown.</returns>
    public static long RaiseLimit()
    {
        if (ResourceLimit.Of(ResourceLimit.OpenFiles) is not { } limit)
        {
            return int.MaxValue;
        }

        bool isRaised = limit.Soft < limit.Hard && (limit with { Soft = limit.Hard }).TrySet(ResourceLimit.OpenFiles);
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
    public static double? SoftLimit() => ResourceLimit.Of(ResourceLimit.OpenFiles) is not { } limit ? null
        : limit.Soft == nuint.MaxValue ? double.PositiveInfinity : limit.Soft;
}
