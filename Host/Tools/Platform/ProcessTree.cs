using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;

namespace ActorEtcd.Host.Tools.Platform;

/// <summary>
/// A command and its descendants, so that all can be stopped. Create it before the command starts. A separate process group would
/// take the terminal away from the command and miss daemons, so on Linux this process adopts the orphans and reads /proc.
/// </summary>
internal sealed partial class ProcessTree : IDisposable
{
    private const int SigKill = 9;
    private const int SigTerm = 15;
    private const int SetChildSubreaper = 36;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(10);

    private readonly bool _adoptsOrphans;
    private readonly Lock _gate = new();
    private readonly TerminationGuard? _guard;
    private readonly TreeWatchdog? _watchdog;
    private readonly Func<int, bool>? _isMarked;
    private readonly TaskCompletionSource _started = new();
    private readonly HashSet<Identity> _members = [];

    // A shell that ends with "exec etcdctl" leaves its earlier children to this process.
    private readonly HashSet<Identity> _preexisting = [];
    private ChildProcess? _command;

    /// <param name="ownsProcess">Whether this process runs nothing else, so that its signals and new children belong to the command.</param>
    public ProcessTree(bool ownsProcess)
    {
        if (ownsProcess && OperatingSystem.IsLinux())
        {
            // First, so that it does not count as part of the command.
            _watchdog = new TreeWatchdog();
            _preexisting = [.. ReadProcesses().Select(static process => process.Identity)];
            _adoptsOrphans = Prctl(SetChildSubreaper, 1, 0, 0, 0) == 0;
            _guard = new TerminationGuard(KillBeforeExit);
        }
    }

    /// <summary>The tree of another process's command, which a <see cref="TreeWatchdog"/> has marked.</summary>
    public ProcessTree(Func<int, bool> isMarked) => _isMarked = isMarked;

    /// <summary>The command must get them.</summary>
    public KeyValuePair<string, string>[] Variables => _watchdog is null ? [] : [_watchdog.Variable];

    public void Track(ChildProcess command)
    {
        _watchdog?.EndMarking();
        _command = command;
        _started.TrySetResult();
    }

    /// <summary>Sends SIGTERM to the tree, SIGKILL once the condition holds, and waits until all its processes have exited.</summary>
    public async Task StopAsync(Func<bool> mustKill)
    {
        if (!OperatingSystem.IsLinux())
        {
            KillPortably(_command!.Id);
            return;
        }

        Signal(mustKill() ? SigKill : SigTerm);

        // One scan can miss the child of a process that forks and exits during it.
        for (int emptyScans = 0; emptyScans < 2;)
        {
            await Task.Delay(PollInterval).ConfigureAwait(false);
            emptyScans = Signal(mustKill() ? SigKill : 0) ? 0 : emptyScans + 1;
        }
    }

    public void Dispose()
    {
        _started.TrySetResult();
        if (_command is null or { Exited.IsCompleted: true })
        {
            _watchdog?.Dismiss();
        }

        if (OperatingSystem.IsLinux())
        {
            _guard?.Dispose();
        }
    }

    private static void KillPortably(int id)
    {
        try
        {
            using var process = Process.GetProcessById(id);
            process.Kill(entireProcessTree: true);
        }
        catch (ArgumentException)
        {
            // The command has exited.
        }
    }

    private static List<Entry> ReadProcesses()
    {
        var processes = new List<Entry>();
        foreach (string directory in Directory.EnumerateDirectories("/proc"))
        {
            try
            {
                // The fields follow the name, which is in parentheses and may contain any character: see proc_pid_stat(5).
                if (int.TryParse(Path.GetFileName(directory), CultureInfo.InvariantCulture, out int id)
                    && File.ReadAllText($"{directory}/stat").Split(") ")[^1].Split(' ') is { Length: > 19 } fields)
                {
                    processes.Add(new Entry(new Identity(id, fields[19]), int.Parse(fields[1], CultureInfo.InvariantCulture), fields[0] == "Z"));
                }
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
            {
                // The process has exited, or belongs to another user.
            }
        }

        return processes;
    }

    [LibraryImport("libc", EntryPoint = "kill")]
    private static partial int Kill(int process, int signal);

    [LibraryImport("libc", EntryPoint = "prctl")]
    private static partial int Prctl(int option, nuint second, nuint third, nuint fourth, nuint fifth);

    private void KillBeforeExit()
    {
        // A command that is just being started would otherwise be missed.
        _started.Task.Wait();
        if (_command is not null)
        {
            StopAsync(mustKill: static () => true).Wait(TimeSpan.FromSeconds(1));
        }
    }

    /// <summary>Signals every process of the tree; 0 sends nothing. Returns whether any was running.</summary>
    private bool Signal(int signal)
    {
        lock (_gate)
        {
            var processes = ReadProcesses();
            var children = processes.ToLookup(static process => process.Parent);
            var pending = new Queue<Entry>(processes.Where(process => _members.Contains(process.Identity) || IsRoot(process)));
            bool isRunning = false;
            _members.Clear();
            while (pending.TryDequeue(out var process))
            {
                if (_members.Add(process.Identity))
                {
                    _ = Kill(process.Identity.Id, signal);
                    isRunning |= !process.IsZombie;
                    children[process.Identity.Id].ToList().ForEach(pending.Enqueue);
                }
            }

            return isRunning;
        }
    }

    private bool IsRoot(Entry process) => _isMarked?.Invoke(process.Identity.Id) ?? IsOwnRoot(process);

    private bool IsOwnRoot(Entry process) => process.Parent == Environment.ProcessId
        && (_adoptsOrphans ? !_preexisting.Contains(process.Identity) : process.Identity.Id == _command!.Id && !_command.Exited.IsCompleted);

    /// <summary>The start time distinguishes processes that had the same ID.</summary>
    private sealed record Identity(int Id, string StartTime);

    private sealed record Entry(Identity Identity, int Parent, bool IsZombie);
}
