using ActorEtcd.Host.Member.Runtime;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Host.Config;

/// <summary>Flags of TLS, of browsers, and of users.</summary>
internal static partial class ServerFlags
{
    private static IEnumerable<FlagDefinition> Security()
    {
        const string section = "Security";
        return In(section,
        [
            new("cert-file", FlagKind.Text, "", Heirs.All, "Server certificate (PEM), required for https client URLs.")
            { IsProtective = true },
            new("key-file", FlagKind.Text, "", Heirs.All, "PEM file with the key of that certificate.")
            { IsProtective = true },
            new("client-cert-file", FlagKind.Text, "", Heirs.All, "Certificate for calls of the dashboard and the v2 proxy to members' client URLs; defaults to --cert-file."),
            new("client-key-file", FlagKind.Text, "", Heirs.All, "Key of that certificate."),
            new("client-cert-auth", FlagKind.Switch, "false", Heirs.All, "Require client certificates, and take their common names as users; needs --trusted-ca-file.") { IsProtective = true },
            new("trusted-ca-file", FlagKind.Text, "", Heirs.All, "CA bundle (PEM) to verify client certificates.")
            { IsProtective = true },
            new("client-crl-file", FlagKind.Text, "", Heirs.All, "Certificate revocation list for client certificates.") { IsProtective = true },
            new("client-cert-allowed-hostname", FlagKind.List, "", Heirs.All, "Allowed host names or addresses in client certificates.") { IsProtective = true },
            new("client-cert-allowed-cn", FlagKind.List, "", Heirs.All, "Allowed common names in client certificates.")
            { IsProtective = true },
            new("auto-tls", FlagKind.Switch, "false", Heirs.All, "Generate a self-signed certificate for https client URLs.") { IsProtective = true },
            new("peer-cert-file", FlagKind.Text, "", Heirs.All, "Peer certificate (PEM), required for https peer URLs.") { IsProtective = true },
            new("peer-key-file", FlagKind.Text, "", Heirs.All, "PEM file with the key of that certificate.")
            { IsProtective = true },
            new("peer-client-cert-file", FlagKind.Text, "", Heirs.All, "Certificate for outgoing peer connections; defaults to --peer-cert-file."),
            new("peer-client-key-file", FlagKind.Text, "", Heirs.All, "Key of that certificate."),
            new("peer-client-cert-auth", FlagKind.Switch, "false", Heirs.All,
                "Require peer certificates; needs --peer-trusted-ca-file.")
            { IsProtective = true },
            new("peer-trusted-ca-file", FlagKind.Text, "", Heirs.All, "CA bundle (PEM) to verify peer certificates.")
            { IsProtective = true },
            new("peer-auto-tls", FlagKind.Switch, "false", Heirs.All, "Generate a self-signed certificate for https peer URLs; peer certificates are then not verified.") { IsProtective = true },
            new("peer-crl-file", FlagKind.Text, "", Heirs.All, "Certificate revocation list for peer certificates.")
            { IsProtective = true },
            new("peer-cert-allowed-cn", FlagKind.List, "", Heirs.All, "Allowed common names in peer certificates.")
            { IsProtective = true },
            new("peer-cert-allowed-hostname", FlagKind.List, "", Heirs.All, "Allowed host names or addresses in peer certificates.") { IsProtective = true },
            new("peer-skip-client-san-verification", FlagKind.Switch, "false", Heirs.All, "Do not compare a peer's address with the names in its certificate."),
            new("self-signed-cert-validity", FlagKind.Number, "1", Heirs.All, "Validity of self-signed certificates in years."),
            new("cipher-suites", FlagKind.List, "", Heirs.All, "TLS 1.2 cipher suites by their Go names; defaults to those of the platform.") { IsProtective = true },
            new("tls-min-version", FlagKind.Text, "TLS1.2", Heirs.All, "Minimum TLS version: TLS1.2 or TLS1.3.")
            { IsProtective = true },
            new("tls-max-version", FlagKind.Text, "", Heirs.All, "Maximum TLS version: TLS1.2 or TLS1.3; defaults to the newest."),
            new("cors", FlagKind.Origins, "", Heirs.All, "Other origins whose web pages may use the member; * allows all, as etcd does."),
            new("host-whitelist", FlagKind.List, "", Heirs.All, "The only host names in requests to client URLs without TLS; * allows all. By default, only browsers are restricted.") { IsProtective = true },
        ]);
    }

    private static IEnumerable<FlagDefinition> Auth()
    {
        const string section = "Auth";
        return In(section,
        [
            new("auth-file", FlagKind.Text, "", Heirs.AllButStandby, "JSON file of users and roles. "
                + "The member enables auth before it serves a client, and applies a change once most members have it.")
            { IsProtective = true },
            new("auth-token", FlagKind.Text, "simple", Heirs.All, "Token type: 'simple', or 'jwt,pub-key=<file>,priv-key=<file>,sign-method=<method>,ttl=<duration>'."),
            new("bcrypt-cost", FlagKind.Number, "10", Heirs.All, "bcrypt cost of password hashes, from 4 to 31; each step doubles the time."),
            new("auth-token-ttl", FlagKind.Number, "300", Heirs.All, "Lifetime of an unused simple token in seconds."),
            new("audit-log", FlagKind.Text, "", Heirs.All, "Record each write and each refused request as a JSON line: in this file, or in the member's log with 'log'.") { IsProtective = true },
            new("audit-log-rotation-config-json", FlagKind.Text, """{"maxsize": 100, "maxbackups": 10}""", Heirs.All, "Rotation of the audit file, with the fields of --log-rotation-config-json."),
        ]);
    }
}
