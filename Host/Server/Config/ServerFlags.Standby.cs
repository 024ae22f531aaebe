using ActorEtcd.Host.Member.Runtime;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Host.Config;

/// <summary>Flags of following another cluster.</summary>
internal static partial class ServerFlags
{
    private static IEnumerable<FlagDefinition> Standby()
    {
        const string section = "Standby";
        return In(section,
        [
            new("standby-of", FlagKind.List, "", Heirs.NewMember, "Client endpoints of a cluster to follow. A new cluster becomes its read-only copy until it is promoted."),
            new("standby-cacert", FlagKind.Text, "", Heirs.NewMember, "CA bundle (PEM) to verify the source's certificates.") { IsProtective = true },
            new("standby-cert", FlagKind.Text, "", Heirs.NewMember, "Client certificate (PEM) for the source."),
            new("standby-key", FlagKind.Text, "", Heirs.NewMember, "PEM file with the key of that certificate."),
            new("standby-user", FlagKind.Text, "", Heirs.NewMember, "User of the source, with the root role."),
            new("standby-password-file", FlagKind.Text, "", Heirs.NewMember, "File with the password of that user."),
            new("standby-check-interval", FlagKind.Duration, "1m", Heirs.NewMember, "Minimum time between hash comparisons with the source; 0 turns them off."),
        ]);
    }
}
