using System.ComponentModel;
using System.Diagnostics;
using ActorEtcd.Host.Tools.Platform;

namespace ActorEtcd.Host.Tools.Demo;

/// <summary>A member of the demo: the ordinary server in a process of its own, so that its faults are real.</summary>
internal sealed class DemoMember(string name, string root, DemoClient client, string[] flags)
{
    /// <summary>The hidden command that runs a server as an <see cref="OwnedProcess"/>.</summary>
    public const string Command = "__demo-member";

    private Process? _process;
    private Task<string>? _exit;
    private bool _hasRun;

    public string Name => name;

    /// <summary>The client that is connected to this member alone.</summary>
    public DemoClient Client => client;

    /// <summary>Null while the member is down.</summary>
    public int? ProcessId => _exit is { IsCompleted: false } ? _process?.Id : null;

    public bool IsPaused { get => field && ProcessId is not null; private set; }

    public bool IsRunning => ProcessId is not null && !IsPaused;

    /// <summary>Why the member is down, unless the demo has killed it.</summary>
    public string? Failure => _exit is { IsCompletedSuccessfully: true } ? _exit.Result : null;

    private string DataDirectory => Path.Combine(root, $"{name}.etcd");

    private string LogName => $"{name}.log";

    /// <summary>Kills the previous process, if there is one, and starts another.</summary>
    public async Task StartAsync()
    {
        await KillAsync();
        var start = StartInfo();
        var started = new TaskCompletionSource<Process>(TaskCreationOptions.RunContinuationsAsynchronously);
        _exit = Task.Factory.StartNew(() => Run(start, started), default, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        _process = await started.Task;
        _hasRun = true;
    }

    /// <summary>Sends SIGKILL, which also ends a paused process, and waits for the exit.</summary>
    public async Task KillAsync()
    {
        _process?.Kill();
        await (_exit ?? Task.CompletedTask);
        _process?.Dispose();
        (_process, _exit, IsPaused) = (null, null, false);
    }

    public async Task WipeAsync()
    {
        await KillAsync();
        if (Directory.Exists(DataDirectory))
        {
            Directory.Delete(DataDirectory, recursive: true);
        }
    }

    public void Pause()
    {
        if (!OwnedProcess.CanPause)
        {
            throw new DemoException("pause needs Linux or macOS");
        }

        OwnedProcess.Pause(IsRunning ? _process! : throw new DemoException($"{name} is not running"));
        IsPaused = true;
    }

    public void Resume()
    {
        OwnedProcess.Resume(IsPaused ? _process! : throw new DemoException($"{name} is not paused"));
        IsPaused = false;
    }

    /// <summary>Whether a variable could lead the member to real data, another server or the service manager.</summary>
    private static bool LeadsOutside(string variable) => variable.StartsWith("ETCD_", StringComparison.OrdinalIgnoreCase)
        || variable.EndsWith("_PROXY", StringComparison.OrdinalIgnoreCase)
        || variable == "NOTIFY_SOCKET";

    private ProcessStartInfo StartInfo()
    {
        var start = OwnedProcess.StartInfo(
        [
            Command,
            $"--name={name}",
            $"--data-dir={DataDirectory}",
            $"--log-outputs={LogName}",
            $"--initial-cluster-state={(_hasRun ? "existing" : "new")}",
            .. flags,
        ]);
        start.WorkingDirectory = root;
        foreach (string variable in start.Environment.Keys.Where(LeadsOutside).ToArray())
        {
            start.Environment.Remove(variable);
        }

        // A killed runtime leaves its diagnostic sockets in its temporary directory.
        start.Environment["TMPDIR"] = root;
        return start;
    }

    /// <summary>Occupies its thread for the life of the process, and returns how that ended.</summary>
    private string Run(ProcessStartInfo start, TaskCompletionSource<Process> started)
    {
        Process process;
        try
        {
            process = Process.Start(start)!;
        }
        catch (Win32Exception failure)
        {
            string message = $"{name} did not start: {failure.Message}";
            started.SetException(new DemoException(message));
            return message;
        }

        started.SetResult(process);
        string reason = process.StandardError.ReadToEnd().Trim();
        process.WaitForExit();
        return $"{name} exited with code {process.ExitCode}: {(reason.Length > 0 ? reason : $"see {Path.Combine(root, LogName)}")}";
    }
}
