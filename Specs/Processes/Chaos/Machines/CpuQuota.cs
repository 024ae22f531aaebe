using System.Text.RegularExpressions;

namespace ActorEtcd.Specs.Processes.Chaos.Machines;

/// <summary>A cgroup that throttles its processes, as a container's CPU limit does. It needs root.</summary>
internal sealed class CpuQuota : IDisposable
{
    private const int PeriodMicroseconds = 100_000;

    private static readonly Lazy<bool> CanBeMade = new(TryOne);
    private static int Made;

    private readonly string _path;

    public CpuQuota(int millicores)
    {
        // Version 2 gives no controller to the children of a cgroup that has processes, so there it is below the root.
        Match version1 = Regex.Match(File.ReadAllText("/proc/self/cgroup"), @"[:,]cpu(?:,\w+)*:(.*)");
        string parent = version1.Success ? $"/sys/fs/cgroup/cpu{version1.Groups[1].Value}" : "/sys/fs/cgroup";
        _path = Path.Combine(parent, $"actor-etcd-{Environment.ProcessId}-{Interlocked.Increment(ref Made)}");
        int quota = millicores * (PeriodMicroseconds / 1000);
        (string file, string limit) = version1.Success
            ? ("cpu.cfs_quota_us", $"{quota}")
            : ("cpu.max", $"{quota} {PeriodMicroseconds}");
        Directory.CreateDirectory(_path);
        try
        {
            // Opening, unlike creating, fails where this is no cgroup or it lacks the controller.
            using var writer = new StreamWriter(File.Open(Path.Combine(_path, file), FileMode.Open, FileAccess.Write));
            writer.Write(limit);
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    public static bool IsAvailable => CanBeMade.Value;

    /// <summary>A command that begins with these words runs in the cgroup.</summary>
    public string[] Launcher => ["sh", "-c", "echo $$ > \"$0\" && exec \"$@\"", Path.Combine(_path, "cgroup.procs")];

    /// <summary>Its processes must have exited.</summary>
    public void Dispose() => Directory.Delete(_path);

    private static bool TryOne()
    {
        try
        {
            new CpuQuota(1000).Dispose();
            return true;
        }
        catch (Exception refusal) when (refusal is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
