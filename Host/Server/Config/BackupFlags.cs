using ActorEtcd.Host.Config;
using ActorEtcd.Host.Member.Backup;

namespace ActorEtcd.Host.Server.Config;

/// <summary>Reads the flags of continuous backup.</summary>
internal static class BackupFlags
{
    /// <exception cref="ConfigException">A value is invalid.</exception>
    public static BackupSettings? Read(FlagValues flags)
    {
        var keyFile = flags.TextOrNull("backup-key-file");
        var retention = BackupSettings.ParseRetention(flags.Text("backup-retention")) ?? throw new ConfigException(
            $"invalid value \"{flags.Text("backup-retention")}\" for flag --backup-retention: expected a duration such as 36h or 30d, or 0");
        if (flags.TextOrNull("backup-url") is not { } url)
        {
            return keyFile is not null ? throw new ConfigException("--backup-key-file needs --backup-url")
                : retention != BackupSettings.DefaultRetention ? throw new ConfigException("--backup-retention needs --backup-url")
                : null;
        }

        return new BackupSettings(BackupUrl.Parse(url, out var refusal) ?? throw new ConfigException($"invalid value for flag --backup-url: {refusal}"))
        {
            KeyFile = keyFile,
            Retention = retention,
        };
    }
}
