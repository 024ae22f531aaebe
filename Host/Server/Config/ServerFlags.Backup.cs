using ActorEtcd.Host.Member.Runtime;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Host.Config;

/// <summary>Flags of continuous backup.</summary>
internal static partial class ServerFlags
{
    private static IEnumerable<FlagDefinition> Backup()
    {
        const string section = "Continuous backup";
        return In(section,
        [
            new("backup-url", FlagKind.Text, "", Heirs.SameCluster, "Back up continuously to file:///directory or s3://bucket/prefix[?endpoint=URL&region=NAME&path-style=BOOL]. Set it on every member.")
            { IsProtective = true },
            new("backup-key-file", FlagKind.Text, "", Heirs.SameCluster, "Encrypt the backup with the key in this file, of at least 32 random bytes.") { IsProtective = true },
            new("backup-retention", FlagKind.Text, "168h", Heirs.SameCluster, "How far back the backup can restore, such as 36h or 30d; 0 keeps everything."),
        ]);
    }
}
