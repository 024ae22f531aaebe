#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Host.Config;

/// <summary>Flags of a pair with an arbiter.</summary>
public static partial class ServerFlags
{
    private static IEnumerable<FlagDefinition> Arbiter()
    {
        const string section = "Arbiter";
        const string place = "Lets either of two members continue alone: https://host:port/prefix of another etcd "
            + "(one URL for each endpoint), or s3://bucket/prefix. Set it on both.";
        return
        [
            new("arbiter", FlagKind.List, "", section, place),
            new("arbiter-cacert", FlagKind.Text, "", section, "CA bundle (PEM) to verify the arbiter's certificates."),
            new("arbiter-cert", FlagKind.Text, "", section, "Client certificate (PEM) for the arbiter."),
            new("arbiter-key", FlagKind.Text, "", section, "PEM file with the key of that certificate."),
            new("arbiter-user", FlagKind.Text, "", section, "User of the arbiter, who may read and write the prefix."),
            new("arbiter-password-file", FlagKind.Text, "", section, "File with the password of that user."),
        ];
    }
}
