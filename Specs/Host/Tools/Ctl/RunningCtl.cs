using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using ActorEtcd.Specs.Support;

namespace ActorEtcd.Specs.Host.Tools.Ctl;

/// <summary>A long-running etcdctl command in a process of its own.</summary>
internal sealed class RunningCtl : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(90);

    private readonly ConcurrentQueue<string> _lines = new();
    private readonly Process _process;

    public RunningCtl(string endpoints, params string[] arguments)
    {
        var start = ActorEtcdProcess.Executable();
        foreach (string argument in (string[])["ctl", $"--endpoints={endpoints}", .. arguments])
        {
            start.ArgumentList.Add(argument);
        }

        start.RedirectStandardOutput = start.RedirectStandardError = true;
        _process = Process.Start(start)!;
        _process.OutputDataReceived += (_, line) => _lines.Enqueue(line.Data ?? "");
        _process.ErrorDataReceived += (_, line) => _lines.Enqueue(line.Data ?? "");
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    public bool IsRunning => !_process.HasExited;

    /// <summary>The lines of output and errors so far that contain the text.</summary>
    public string[] Lines(string text) => [.. _lines.Where(line => line.Contains(text, StringComparison.Ordinal))];

    /// <summary>Waits for a line that contains the text, after skipping a number of such lines.</summary>
    public Task<string> LineAsync(string text, int skip = 0) => Poll.UntilAsync($"a line with '{text}'", Timeout, () =>
        Task.FromResult<string?>(Lines(text).ElementAtOrDefault(skip) ?? throw new InvalidOperationException(string.Join('\n', _lines))));

    public async Task SignalAsync(string signal)
    {
        using var kill = Process.Start("sh", ["-c", $"kill -{signal} {_process.Id.ToString(CultureInfo.InvariantCulture)}"]);
        await kill.WaitForExitAsync();
    }

    /// <summary>Waits until the process, and every descendant that inherited its output, has exited.</summary>
    public async Task<int> ExitCodeAsync()
    {
        await _process.WaitForExitAsync().WaitAsync(Timeout);
        return _process.ExitCode;
    }

    public void Dispose()
    {
        _process.Kill(entireProcessTree: true);
        _process.Dispose();
    }
}
