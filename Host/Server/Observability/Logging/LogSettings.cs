using ActorEtcd.Host.Server.Observability.Logging;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Host.Logging;

/// <summary>The log level, format and outputs (etcd: <c>embed/config_logging.go</c>).</summary>
internal sealed record LogSettings
{
    internal const string DefaultOutput = "default";
    internal const string Journal = "systemd/journal";

    private const string StandardError = "stderr";
    private const string StandardOutput = "stdout";

    public required LogSeverity Threshold { get; init; }

    public required bool IsJson { get; init; }

    public required IReadOnlyList<string> Outputs { get; init; }

    /// <summary>How the one file among the outputs is rotated; null for not at all.</summary>
    internal LogRotation? Rotation { get; init; }

    /// <summary>Whether an output is the path of a file.</summary>
    internal static bool IsFile(string output) => output is not (DefaultOutput or StandardError or StandardOutput or Journal);

    /// <summary>Opens the outputs.</summary>
    /// <exception cref="IOException">One of them cannot be written to.</exception>
    public LogWriter Open(TimeProvider time)
    {
        var outputs = new List<LogOutput>();
        try
        {
            outputs.AddRange(Outputs.Select(name => Open(name, time)));
            return new LogWriter(outputs, Threshold, IsJson, time);
        }
        catch
        {
            outputs.ForEach(static output => output.Dispose());
            throw;
        }
    }

    // Shorter than an election timeout, because any thread may log.
    private static PipeLogOutput Piped(LogOutput output) => new(output, TimeSpan.FromMilliseconds(500));

    private LogOutput Open(string name, TimeProvider time) => name switch
    {
        DefaultOutput or StandardError => Piped(new StreamLogOutput(Console.OpenStandardError())),
        StandardOutput => Piped(new StreamLogOutput(Console.OpenStandardOutput())),
        Journal => Piped(new JournalLogOutput()),
        _ when Rotation is { } rotation => new RotatingLogFile(name, rotation, time),
        _ => new LogFile(name),
    };
}
