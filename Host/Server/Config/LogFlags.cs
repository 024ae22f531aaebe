using ActorEtcd.Host.Config;
using ActorEtcd.Host.Logging;
using ActorEtcd.Host.Server.Observability.Logging;

namespace ActorEtcd.Host.Server.Config;

/// <summary>The flags of the log.</summary>
internal static class LogFlags
{
    /// <exception cref="ConfigException">A value is unknown, or the outputs do not go together.</exception>
    public static LogSettings Read(FlagValues flags)
    {
        if (flags.Text("logger") is not ("zap" or "capnslog"))
        {
            throw new ConfigException($"unknown logger option \"{flags.Text("logger")}\": expected zap or capnslog");
        }

        var outputs = flags.List("log-outputs").Distinct(StringComparer.Ordinal).ToArray();
        outputs = outputs.Length == 0 ? [LogSettings.DefaultOutput] : outputs;
        if (outputs.Length > 1 && outputs.Contains(LogSettings.DefaultOutput))
        {
            throw new ConfigException("multi logoutput for \"default\" is not supported yet");
        }

        if (outputs.Length > 1 && outputs.Contains(LogSettings.Journal))
        {
            throw new ConfigException("running with systemd/journal but other '--log-outputs' values are configured");
        }

        return new LogSettings
        {
            Threshold = flags.Switch("debug") ? LogSeverity.Debug : SeverityOf(flags.Text("log-level")),
            IsJson = flags.Text("log-format") switch
            {
                "json" or "" => true,
                "console" => false,
                var other => throw new ConfigException($"unknown log format: {other}, supported values json, console"),
            },
            Outputs = outputs,
            Rotation = flags.Switch("enable-log-rotation") ? RotationOf(flags, outputs) : null,
        };
    }

    private static LogSeverity SeverityOf(string level) => level.ToLowerInvariant() switch
    {
        "debug" => LogSeverity.Debug,
        "info" or "" => LogSeverity.Info,
        "warn" => LogSeverity.Warn,
        "error" => LogSeverity.Error,
        "dpanic" or "panic" or "fatal" => LogSeverity.Fatal,
        _ => throw new ConfigException($"unknown level \"{level}\": expected debug, info, warn, error, dpanic, panic or fatal"),
    };

    private static LogRotation RotationOf(FlagValues flags, string[] outputs)
        => outputs.Count(LogSettings.IsFile) == 1
            ? LogRotation.Parse(flags.Text("log-rotation-config-json"))
            : throw new ConfigException("--log-outputs requires a single file path when --log-rotate-config-json is defined");
}
