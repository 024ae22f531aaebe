using System.Diagnostics;
using System.Globalization;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;

namespace ActorEtcd.Specs.Processes.Host.Tools.Ctl;

/// <summary>A long-running etcdctl command in a process of its own.</summary>
internal sealed class RunningCtl(string endpoints, params string[] arguments)
    : ChildProcess(ActorEtcdProcess.Executable(), ["ctl", $"--endpoints={endpoints}", .. arguments])
{
    /// <summary>The lines of output and errors so far that contain the text.</summary>
    public string[] Lines(string text) => [.. Log.Split('\n').Where(line => line.Contains(text, StringComparison.Ordinal))];

    /// <summary>Waits for a line that contains the text, after skipping a number of such lines.</summary>
    public Task<string> LineAsync(string text, int skip = 0) => Poll.UntilAsync($"a line with '{text}'", WaitTimeout, () =>
        Task.FromResult<string?>(Lines(text).ElementAtOrDefault(skip) ?? throw new InvalidOperationException(Log)));

    /// <summary>Sends a signal by the name that the shell has for it.</summary>
    public async Task SignalAsync(string signal)
    {
        using var kill = Process.Start("sh", ["-c", $"kill -{signal} {Id.ToString(CultureInfo.InvariantCulture)}"]);
        await kill.WaitForExitAsync();
    }
}
