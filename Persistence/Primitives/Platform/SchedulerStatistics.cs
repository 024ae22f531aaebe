using System.Globalization;
using ActorEtcd.Requests;

namespace ActorEtcd.Persistence.Platform;

/// <summary>What Linux's scheduler says about a thread.</summary>
internal static class SchedulerStatistics
{
    private const string Path = "/proc/thread-self/schedstat";

    /// <returns>Null on other systems, and if the kernel keeps no such statistics.</returns>
    public static ThreadTimes? OfThisThread()
    {
        try
        {
            return Os.IsLinux ? Parse(File.ReadAllText(Path)) : null;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <param name="line">The nanoseconds on a CPU, those in a run queue, and the number of time slices.</param>
    internal static ThreadTimes? Parse(string line)
        => line.Trim().Split(' ') is [var first, var second, not "0"]
            && long.TryParse(first, CultureInfo.InvariantCulture, out var running)
            && long.TryParse(second, CultureInfo.InvariantCulture, out var waiting)
                ? new(new(running / TimeSpan.NanosecondsPerTick), new(waiting / TimeSpan.NanosecondsPerTick))
                : null;
}
