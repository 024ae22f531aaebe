using ActorEtcd.Host.Logging;
using ActorEtcd.Problems;
using Microsoft.Extensions.Logging;

namespace ActorEtcd.Host.Server.Observability.Logging;

/// <summary>Writes a server's log to the logger of the application that hosts it.</summary>
internal sealed class ApplicationLog(ILogger logger)
{
    public void Write(LogSeverity severity, string caller, string message, ReadOnlySpan<(string Name, object? Value)> fields)
    {
        var level = severity switch
        {
            LogSeverity.Debug => LogLevel.Debug,
            LogSeverity.Info => LogLevel.Information,
            LogSeverity.Warn => LogLevel.Warning,
            LogSeverity.Error => LogLevel.Error,
            _ => LogLevel.Critical,
        };
        if (!logger.IsEnabled(level))
        {
            return;
        }

        // The message is not a template: it may contain braces.
        var text = PrintableText.Line(message);
        List<KeyValuePair<string, object?>> state = [new("caller", caller)];
        foreach (var (name, value) in fields)
        {
            text += $", {name}: {LogWriter.Shown(value)}";
            state.Add(new(name, value));
        }

        logger.Log(level, default, state, exception: null, (_, _) => text);
    }
}
