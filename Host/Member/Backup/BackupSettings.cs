using System.Globalization;
using ActorEtcd.Host.Client.Text;
using Akka.Configuration;

namespace ActorEtcd.Host.Member.Backup;

/// <summary>The settings of continuous backup.</summary>
internal sealed record BackupSettings(BackupUrl Url)
{
    public const string DefaultPluginClass = "ActorEtcd.Host.Backup.BackupPlugin, ActorEtcd.Backup";

    private const int RetentionDaysMax = 100 * 365;

    public static TimeSpan DefaultRetention => TimeSpan.FromDays(7);

    /// <summary>Null for an archive without encryption.</summary>
    public string? KeyFile { get; init; }

    /// <summary>How far back every point stays restorable; zero keeps everything.</summary>
    public TimeSpan Retention { get; init; } = DefaultRetention;

    public string PluginClass { get; init; } = DefaultPluginClass;

    /// <summary>Reads the settings from <c>akka.etcd</c>; null if the feature is off.</summary>
    /// <exception cref="ConfigurationException">A value is invalid; the message names the key.</exception>
    public static BackupSettings? Read(Akka.Configuration.Config etcd)
    {
        var backup = etcd.GetConfig("backup") ?? Akka.Configuration.Config.Empty;
        var (url, keyFile) = (backup.GetString("url", ""), HoconText.Of(backup.GetValue("key-file"), "akka.etcd.backup.key-file"));
        if (string.IsNullOrEmpty(url))
        {
            return string.IsNullOrEmpty(keyFile) ? null : throw new ConfigurationException("akka.etcd.backup.key-file needs akka.etcd.backup.url");
        }

        return new BackupSettings(BackupUrl.Parse(url, out var refusal) ?? throw new ConfigurationException($"akka.etcd.backup.url is invalid: {refusal}"))
        {
            KeyFile = string.IsNullOrEmpty(keyFile) ? null : keyFile,
            Retention = RetentionOf(backup) ?? throw new ConfigurationException("akka.etcd.backup.retention is invalid, expected a duration such as 7d"),
            PluginClass = backup.GetString("plugin-class", DefaultPluginClass),
        };
    }

    /// <summary>Parses a duration in Go's syntax, or whole days such as <c>7d</c>; null if it is invalid.</summary>
    public static TimeSpan? ParseRetention(string text) =>
        text is [.., 'd' or 'D'] && int.TryParse(text.AsSpan()[..^1], NumberStyles.None, CultureInfo.InvariantCulture, out var days)
            ? days <= RetentionDaysMax ? TimeSpan.FromDays(days) : null
            : GoDuration.TryParse(text, out var duration) ? InRange(duration) : null;

    private static TimeSpan? InRange(TimeSpan retention) => retention >= TimeSpan.Zero && retention.TotalDays <= RetentionDaysMax ? retention : null;

    private static TimeSpan? RetentionOf(Akka.Configuration.Config backup)
    {
        try
        {
            return InRange(backup.GetTimeSpan("retention", DefaultRetention, allowInfinite: false));
        }
        catch (Exception invalid) when (invalid is FormatException or OverflowException or ArgumentException)
        {
            return null;
        }
    }
}
