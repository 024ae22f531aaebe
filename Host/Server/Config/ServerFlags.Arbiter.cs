using ActorEtcd.Host.Member.Runtime;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Host.Config;

/// <summary>Flags of a pair with an arbiter.</summary>
internal static partial class ServerFlags
{
    private static IEnumerable<FlagDefinition> Arbiter()
    {
        const string section = "Arbiter";
        const string place = "Lets either of two members continue alone: https://host:port/prefix of another etcd "
            + "(one URL for each endpoint), or s3://bucket/prefix. Set it on both.";
        return In(section,
        [
            new("arbiter", FlagKind.List, "", Heirs.SameCluster, place),
            new("arbiter-cacert", FlagKind.Text, "", Heirs.SameCluster, "CA bundle (PEM) to verify the arbiter's certificates.") { IsProtective = true },
            new("arbiter-cert", FlagKind.Text, "", Heirs.SameCluster, "Client certificate (PEM) for the arbiter."),
            new("arbiter-key", FlagKind.Text, "", Heirs.SameCluster, "PEM file with the key of that certificate."),
            new("arbiter-user", FlagKind.Text, "", Heirs.SameCluster, "User of the arbiter, who may read and write the prefix."),
            new("arbiter-password-file", FlagKind.Text, "", Heirs.SameCluster, "File with the password of that user."),
        ]);
    }
}
