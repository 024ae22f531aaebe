using System.Diagnostics;
using ActorEtcd.Host.Tools.Output;

namespace ActorEtcd.Host.Tools.Restore;

/// <summary>Reports long work in whole lines, which suit a terminal as well as the log of a job. Thread-safe.</summary>
internal sealed class RestoreProgress(Action<string> write)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();
    private long _writtenAt = Stopwatch.GetTimestamp();

    /// <summary>Reports on standard error, after whatever has been written to standard output.</summary>
    public static RestoreProgress On(CtlConsole console) => new(line =>
    {
        console.Out.Flush();
        console.Error.WriteLine(line);
        console.Error.Flush();
    });

    public void Say(string line)
    {
        lock (_gate)
        {
            _writtenAt = Stopwatch.GetTimestamp();
            write(line);
        }
    }

    public void Warn(string line) => Say($"warning: {line}");

    /// <summary>Writes the line unless another was written just before.</summary>
    public void Report(string line)
    {
        lock (_gate)
        {
            if (Stopwatch.GetElapsedTime(_writtenAt) >= Interval)
            {
                Say(line);
            }
        }
    }
}
