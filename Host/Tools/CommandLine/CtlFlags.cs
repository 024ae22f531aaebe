using ActorEtcd.Host.Tools.Output;

namespace ActorEtcd.Host.Tools.CommandLine;

/// <summary>etcdctl's global flags and their environment variables.</summary>
internal static class CtlFlags
{
    public const string VariablePrefix = "ETCDCTL_";

    public static readonly CtlFlag[] Globals =
    [
        new("endpoints", CtlFlagKind.List, "127.0.0.1:2379", "Comma-separated client endpoints of the cluster."),
        CtlFlag.Switch("debug", "Log client activity to standard error."),
        CtlFlag.Text("write-out", "simple", "The output format: fields, json, protobuf, simple or table.", 'w')
            with { Choices = ["fields", "json", "protobuf", "simple", "table"] },
        CtlFlag.Switch("hex", "Show bytes, and ids where the format has them, in hexadecimal."),
        new("dial-timeout", CtlFlagKind.Duration, "2s", "Timeout for connecting to an endpoint; 0 disables it."),
        new("command-timeout", CtlFlagKind.Duration, "5s", "Timeout for short-running commands, excluding connection time."),
        new("keepalive-time", CtlFlagKind.Duration, "2s", "Idle time before a keepalive ping is sent; 0 disables pings."),
        new("keepalive-timeout", CtlFlagKind.Duration, "6s", "Timeout for a keepalive ping."),
        CtlFlag.Number("max-request-bytes", "Maximum request size in bytes; 0 leaves the limit to the server."),
        CtlFlag.Number("max-recv-bytes", "Maximum response size in bytes; 0 for no limit."),
        new("insecure-transport", CtlFlagKind.Switch, "true", "Use plaintext for endpoints without a scheme."),
        new("insecure-discovery", CtlFlagKind.Switch, "true", "Accept plaintext endpoints from SRV discovery."),
        CtlFlag.Switch("insecure-skip-tls-verify", "Skip server certificate verification; for testing only."),
        CtlFlag.Text("cert", "", "TLS client certificate file."),
        CtlFlag.Text("key", "", "TLS client private key file."),
        CtlFlag.Text("cacert", "", "CA bundle to verify server certificates."),
        CtlFlag.Text("auth-jwt-token", "", "A token to authenticate with, in place of user and password."),
        CtlFlag.Text("user", "", "The user to authenticate as, name or name:password; prompts for a missing password."),
        CtlFlag.Text("password", "", "The password, if it is not included in --user."),
        CtlFlag.Text("discovery-srv", "", "Domain to query for endpoint SRV records.", 'd'),
        CtlFlag.Text("discovery-srv-name", "", "Optional suffix of the SRV service name."),
        CtlFlag.Text("compat-version", CtlVersion.Default, "The etcdctl version whose output to match: 3.4 to 3.7."),
    ];

    public static string VariableOf(string flag)
        => VariablePrefix + flag.ToUpperInvariant().Replace('-', '_');
}
