namespace ActorEtcd.Host.Tools.Init;

/// <summary>
/// What a further member takes from the folder of an existing one, so that later changes, such as a revocation list or
/// a backup, hold at every member.
/// </summary>
internal static class Inheritance
{
    private static readonly string[] OwnSettings =
    [
        "ETCD_NAME=", "ETCD_LISTEN_CLIENT_URLS=", "ETCD_ADVERTISE_CLIENT_URLS=", "ETCD_LISTEN_PEER_URLS=",
        "ETCD_INITIAL_ADVERTISE_PEER_URLS=", "ETCD_INITIAL_CLUSTER=", "ETCD_INITIAL_CLUSTER_STATE=",
        "ETCD_FORCE_NEW_CLUSTER=", "ETCD_LEADER_PRIORITY=", "ETCD_DISTRIBUTED_TRACING_INSTANCE_ID=",
        "ETCD_EXPERIMENTAL_DISTRIBUTED_TRACING_INSTANCE_ID=",
    ];

    // Two clusters must not write to one backup, and a standby can have neither an arbiter nor users of its own.
    private static readonly string[] ClusterSettings =
        ["ETCD_INITIAL_CLUSTER_TOKEN=", "ETCD_BACKUP_", "ETCD_STANDBY_", "ETCD_ARBITER", "ETCD_AUTH_FILE="];

    // As prefixes, these also match copies such as peer-key.pem.bak.
    private static readonly string[] OwnFiles =
        ["etcd.conf", "server.pem", "server-key.", "peer.pem", "peer-key.", "standby.pem", "standby-key."];

    public static bool IsSharedFile(string path) => !StartsWithAny(Path.GetFileName(path), OwnFiles);

    /// <summary>The member's own lines of <paramref name="generated"/>, and then the model's shared ones.</summary>
    public static string Settings(
        PlannedMember member, string generated, PlannedMember model, string[] modelLines, bool isOtherCluster = false)
    {
        var own = generated.ReplaceLineEndings("\n").Split('\n').Where(Differs);
        var shared = modelLines.Where(line => !Differs(line)).Select(WithOwnAddress);
        return string.Join('\n', own.Append("").Concat(shared));

        bool Differs(string line) => IsOwn(line) || (isOtherCluster && StartsWithAny(line, ClusterSettings));

        // Other URLs, such as the backup's, may really mean the model's host.
        string WithOwnAddress(string line) => StartsWithAny(line, "ETCD_LISTEN_")
            ? line.Replace(HostInUrl(model), HostInUrl(member), StringComparison.OrdinalIgnoreCase)
            : line;
    }

    /// <summary>
    /// The further names of the model's certificates. Those that its peer certificate has too are its host's own, and
    /// pass only to a replacement at the same address.
    /// </summary>
    public static (string[] Shared, string[] Own) Hosts(PlannedMember member, MemberFolder model)
    {
        var own = model.HostsOf("peer");
        return ([.. model.HostsOf("server").Except([model.Member.Host, .. own])], model.Member == member ? own : []);
    }

    private static bool IsOwn(string line)
    {
        var isUneditedGates = line is "ETCD_FEATURE_GATES=\"\"" or "ETCD_FEATURE_GATES=\"SetMemberLocalAddr=true\"";
        var isCommentOnState = StartsWithAny(line, "# With \"existing\"");
        return isUneditedGates || isCommentOnState || StartsWithAny(line, OwnSettings);
    }

    private static string HostInUrl(PlannedMember member) => $"//{new Uri(member.ClientUrl).Host}:";

    private static bool StartsWithAny(string text, params string[] prefixes)
        => prefixes.Any(prefix => text.TrimStart().StartsWith(prefix, StringComparison.Ordinal));
}
