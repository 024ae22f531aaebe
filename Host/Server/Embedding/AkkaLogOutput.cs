using System.Text;
using ActorEtcd.Host.Logging;
using Akka.Event;

namespace ActorEtcd.Host.Server.Embedding;

/// <summary>Forwards log lines to an application's Akka loggers, which add their own time and level.</summary>
internal sealed class AkkaLogOutput(ILoggingAdapter log) : LogOutput
{
    public override void Write(LogSeverity severity, ReadOnlySpan<byte> line)
    {
        // The columns are time, level, caller and message.
        var text = string.Join(' ', Encoding.UTF8.GetString(line).TrimEnd('\n').Split('\t').Skip(3));
        switch (severity)
        {
            case LogSeverity.Debug: log.Debug("{0}", text); break;
            case LogSeverity.Info: log.Info("{0}", text); break;
            case LogSeverity.Warn: log.Warning("{0}", text); break;
            default: log.Error("{0}", text); break;
        }
    }

    public override void Dispose()
    {
        // The loggers belong to the actor system.
    }
}
