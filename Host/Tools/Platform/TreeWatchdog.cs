using System.Globalization;
using System.Runtime.InteropServices;
using ActorEtcd.Persistence.Platform;

namespace ActorEtcd.Host.Tools.Platform;

/// <summary>
/// A second process that kills a command and its descendants if this one dies first, as by SIGKILL. Linux only.
/// </summary>
/// <remarks>
/// By then the orphans belong to init, and a daemon has left its session, descriptors and environment behind. So the
/// command carries a mark that all descendants inherit: a random value of RLIMIT_LOCKS, which Linux does not enforce.
/// PAM resets that limit in su and runuser, so the mark is also in a variable.
/// </remarks>
internal sealed partial class TreeWatchdog
{
    /// <summary>The hidden command of the program that runs the watchdog.</summary>
    public const string Command = "__watchdog";

    private const string MarkVariable = "ACTOR_ETCD_LOCK_MARK";

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>A process of another user may never die.</summary>
    private static readonly TimeSpan KillTimeout = TimeSpan.FromSeconds(10);

    private readonly int _id;
    private readonly ResourceLimit _former;

    /// <summary>Starts the watchdog, and marks the children of this process until <see cref="EndMarking"/>.</summary>
    /// <exception cref="System.ComponentModel.Win32Exception">The watchdog did not start.</exception>
    public TreeWatchdog()
    {
        _former = ResourceLimit.Of(ResourceLimit.FileLocks) ?? default;
        long mark = Random.Shared.NextInt64((long)Math.Min((ulong)_former.Hard, long.MaxValue));
        Variable = new(MarkVariable, mark.ToString(CultureInfo.InvariantCulture));
        string[] arguments =
        [
            "actor-etcd", .. OwnedProcess.AssemblyArguments, Command,
            Environment.ProcessId.ToString(CultureInfo.InvariantCulture), Variable.Value,
        ];

        // A runtime that is killed would leave its diagnostic sockets behind.
        var environment = new Dictionary<string, string>(RawCommandLine.Variables(), StringComparer.Ordinal)
        {
            ["DOTNET_EnableDiagnostics"] = "0",
        };

        // This path outlasts an upgrade of the program, and gives the process a name that "killall etcdctl" misses.
        _id = PosixSpawn.StartInOwnSession("/proc/self/exe", arguments, environment);
        _ = (_former with { Soft = (nuint)mark }).TrySet(ResourceLimit.FileLocks);
    }

    /// <summary>The command must get it.</summary>
    public KeyValuePair<string, string> Variable { get; }

    /// <summary>The watchdog's own process.</summary>
    public static Task<int> RunAsync(string parent, string mark)
    {
        while (GetParentId().ToString(CultureInfo.InvariantCulture) == parent)
        {
            Thread.Sleep(PollInterval);
        }

        using var tree = new ProcessTree(id => HasMark(id, mark));
        return Task.FromResult(tree.StopAsync(mustKill: static () => true).Wait(KillTimeout) ? 0 : 1);
    }

    /// <summary>This process may itself be the command of a lock, whose mark it must keep.</summary>
    public void EndMarking() => _ = _former.TrySet(ResourceLimit.FileLocks);

    public void Dismiss() => PosixSpawn.End(_id);

    private static bool HasMark(int id, string mark)
    {
        string process = $"/proc/{id.ToString(CultureInfo.InvariantCulture)}";
        try
        {
            return File.ReadLines($"{process}/limits")
                    .Select(static line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
                    .Any(words => words is ["Max", "file", "locks", var soft, ..] && soft == mark)
                || File.ReadAllText($"{process}/environ").Split('\0').Contains($"{MarkVariable}={mark}");
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The process has exited, or belongs to another user.
            return false;
        }
    }

    [LibraryImport("libc", EntryPoint = "getppid")]
    private static partial int GetParentId();
}
