using System.Globalization;

namespace ActorEtcd.Persistence.Platform;

/// <summary>The CPU limit of the process's control group, such as a container's.</summary>
internal static class CpuLimit
{
    /// <summary>For how long the limit has stopped the group in all; null if that is unknown.</summary>
    public static double? ThrottledSeconds()
    {
        try
        {
            // A process can be moved to another group at any time.
            return Os.IsLinux ? ThrottledSeconds(File.ReadAllLines("/proc/self/cgroup"), "/sys/fs/cgroup") : null;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <param name="groups">Each line has a number, the controllers, which version 2 leaves out, and a path.</param>
    /// <param name="mount">Where the groups are. A container may have only its own there, under no path.</param>
    internal static double? ThrottledSeconds(string[] groups, string mount) => (
        from line in groups
        let fields = line.Split(':', 3)
        where fields is [_, var controllers, _] && controllers.Split(',').Any(static one => one is "cpu" or "")
        let root = fields[1] is "" ? mount : $"{mount}/cpu"
        let file = Array.Find([$"{root}{fields[2]}/cpu.stat", $"{root}/cpu.stat"], File.Exists)
        where file is not null
        from entry in File.ReadAllLines(file)
        select SecondsIn(entry.Split(' '))).Max();

    private static double? SecondsIn(string[] entry)
        => entry is [var name and ("throttled_usec" or "throttled_time"), var text]
            && double.TryParse(text, CultureInfo.InvariantCulture, out var time)
                ? time / (name == "throttled_usec" ? 1e6 : 1e9)
                : null;
}
