using System.Diagnostics;
using System.Runtime.InteropServices;
using ActorEtcd.Specs.Support;

namespace ActorEtcd.Specs.Processes.Support;

/// <summary>A program that a spec runs: collects its log, waits for a line or the exit, and signals or kills it by its own ID.</summary>
internal class ChildProcess : IAsyncDisposable
{
    public const int SignalHangUp = 1;
    public const int SignalInterrupt = 2;
    public const int SignalUser1 = 10;
    public const int SignalTerminate = 15;
    public const int SignalContinue = 18;
    public const int SignalStop = 19;

    protected static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(120);

    private readonly Process _process;
    private readonly ProcessLog _log;
    private readonly Task _reading;
    private long _unread;
    private volatile bool _isDisposed;

    /// <summary>Starts the program. A log that is passed in may be limited, or continue that of an earlier run.</summary>
    public ChildProcess(
        ProcessStartInfo start,
        IEnumerable<string> arguments,
        IEnumerable<KeyValuePair<string, string>>? environment = null,
        ProcessLog? log = null)
    {
        foreach (string argument in arguments)
        {
            start.ArgumentList.Add(argument);
        }

        foreach ((string name, string value) in environment ?? [])
        {
            start.Environment[name] = value;
        }

        // Do not inherit a terminal: a server would shut down when it closes.
        start.RedirectStandardInput = true;
        start.RedirectStandardOutput = true;
        start.RedirectStandardError = true;
        start.UseShellExecute = false;
        _log = log ?? new ProcessLog();
        _process = Process.Start(start) ?? throw new InvalidOperationException($"{start.FileName} did not start");
        Id = _process.Id;
        _reading = Task.WhenAll(ReadAsync(_process.StandardOutput, isError: false), ReadAsync(_process.StandardError, isError: true));
    }

    public int Id { get; }

    public bool IsRunning => !_isDisposed && !_process.HasExited;

    public StreamWriter Input => _process.StandardInput;

    /// <summary>Every line of standard output so far.</summary>
    public IReadOnlyList<string> Output => _log.Output;

    /// <summary>Every line of standard error so far.</summary>
    public IReadOnlyList<string> Errors => _log.Errors;

    /// <summary>Both streams so far.</summary>
    public string Log => _log.ToString();

    /// <summary>Waits for the next unread line of standard error that contains the text.</summary>
    public async Task<string> WaitForLineAsync(string text)
    {
        using var timeout = new CancellationTokenSource(WaitTimeout);
        while (true)
        {
            // Both are read before the search, so that no line is missed.
            (Task added, bool isComplete) = (_log.Added, _reading.IsCompleted);
            if (_log.FindError(text, ref _unread) is { } line)
            {
                return line;
            }

            if (isComplete)
            {
                throw new ServerExitedException($"process {Id} exited without logging \"{text}\":\n{_log.Tail()}");
            }

            await WaitAsync(Task.WhenAny(added, _reading), $"{WaitTimeout} for \"{text}\"", timeout.Token);
        }
    }

    /// <summary>Waits until the process, and every descendant that inherited its output, has exited.</summary>
    public async Task<int> ExitCodeAsync(TimeSpan? within = null)
    {
        using var timeout = new CancellationTokenSource(within ?? WaitTimeout);
        await WaitAsync(Task.WhenAll(_process.WaitForExitAsync(), _reading), $"{within ?? WaitTimeout} for the exit", timeout.Token);
        return _process.ExitCode;
    }

    /// <summary>Sends a signal and waits for the exit code.</summary>
    public Task<int> EndAsync(int signal = SignalTerminate)
    {
        Signal(signal);
        return ExitCodeAsync();
    }

    /// <summary>kill -9.</summary>
    public Task<int> KillAsync()
    {
        _process.Kill();
        return ExitCodeAsync();
    }

    public void Signal(int signal)
    {
        // The ID of a process that has exited may belong to another one by now.
        if (!IsRunning)
        {
            throw new ServerExitedException($"process {Id} exited before signal {signal}:\n{_log.Tail()}");
        }

        if (SendSignal(Id, signal) != 0)
        {
            throw new InvalidOperationException($"signal {signal} to {Id}: error {Marshal.GetLastPInvokeError()}");
        }
    }

    /// <summary>Throws if the process has exited, which also ends a <see cref="Poll"/>.</summary>
    public void ThrowIfExited(string name)
    {
        if (!IsRunning)
        {
            throw new ServerExitedException($"{name} exited with {_process.ExitCode}\n{_log.Tail()}");
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (IsRunning)
        {
            _process.Kill(entireProcessTree: true);
            await _process.WaitForExitAsync().WaitAsync(WaitTimeout);
        }

        _isDisposed = true;
        _process.Dispose();
        GC.SuppressFinalize(this);
    }

    /// <summary>Waits until a process is ready, and kills it if that fails, since the caller does not own it yet.</summary>
    protected static async Task<T> ReadyAsync<T>(T process, Func<T, Task> waitUntilReady)
        where T : ChildProcess
    {
        try
        {
            await waitUntilReady(process);
            return process;
        }
        catch
        {
            await process.DisposeAsync();
            throw;
        }
    }

    [DllImport("libc", EntryPoint = "kill", SetLastError = true)]
    private static extern int SendSignal(int processId, int signal);

    private async Task WaitAsync(Task task, string what, CancellationToken timeout)
    {
        try
        {
            await task.WaitAsync(timeout);
        }
        catch (OperationCanceledException)
        {
            throw new TimeoutException($"waited {what}; process {Id} logged:\n{_log.Tail()}");
        }
    }

    /// <summary>Stays off the spec's synchronization context: a process blocks once its pipe is full.</summary>
    private async Task ReadAsync(StreamReader reader, bool isError)
    {
        using (reader)
        {
            while (await reader.ReadLineAsync().ConfigureAwait(false) is { } line)
            {
                _log.Add(line, isError);
            }
        }
    }
}
