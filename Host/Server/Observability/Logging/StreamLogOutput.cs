using ActorEtcd.Host.Logging;

namespace ActorEtcd.Host.Server.Observability.Logging;

/// <summary>Lines into a stream, such as standard error.</summary>
internal sealed class StreamLogOutput(Stream stream) : LogOutput
{
    public override void Write(LogSeverity severity, ReadOnlySpan<byte> line)
    {
        stream.Write(line);
        stream.Flush();
    }

    public override void Dispose() => stream.Dispose();
}
