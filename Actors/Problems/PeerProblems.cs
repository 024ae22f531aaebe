namespace ActorEtcd.Problems;

/// <summary>Connections of peers and clients. Most of these lines are etcd's, and are followed by a reason.</summary>
internal static class PeerProblems
{
    /// <summary>How the refusal of a member of another cluster begins, in every release, and etcd's error.</summary>
    public const string ClusterIdMismatch = "cluster ID mismatch";

    private const string CheckPeer =
        "Check that the peer is running and reachable at its peer URL. The line gives the cause";

    private const string FixCertificate =
        "Fix the [certificate](../operating/certificates.md) or TLS setting that the line names";

    private const string Upgrade = "See [feature levels](../operating/upgrade.md#feature-levels)";

    public static Problem Lost(object id, string reason)
        => Problem.Brief($"lost TCP streaming connection with remote peer {id}: {reason}", CheckPeer);

    public static Problem DialFailed(object id, string reason)
        => Problem.Brief($"prober detected unhealthy status of remote peer {id}: {reason}", CheckPeer);

    public static Problem RejectedPeer(string address, string reason)
        => Problem.Brief($"rejected connection on peer endpoint from {address}: {reason}", CheckPeer);

    public static Problem RejectedClient() => Problem.Brief("rejected connection on client endpoint", FixCertificate);

    public static Problem WrongScheme(string message, string scheme) => Problem.Brief(
        $"client sent {message} to an {scheme} server",
        "Give the client an endpoint with the scheme of --listen-client-urls, and for https the CA's certificate");

    public static Problem CallsFail(string call) => Problem.Brief(
        $"calls keep failing: {call}",
        "Look up [the error](../operating/recovery.md#client-errors). The line names a caller");

    public static Problem ClientLoses(string what) => Problem.Brief(
        $"a client may be hurt: {what}", "Run `actor-etcd diagnose`, which says what to do. The line names a caller");

    public static Problem Tls(string reason) => Problem.Brief($"tls: {reason}", FixCertificate);

    public static Problem Certificate(string reason) => Problem.Brief($"x509: {reason}", FixCertificate);

    public static Problem OtherCluster() => Problem.Brief(
        ClusterIdMismatch,
        "The peer belongs to another cluster: check --initial-cluster and the data directory, and that all members "
            + "were restored from one snapshot");

    public static Problem NotPublished() => Problem.Brief(
        "failed to publish local member to cluster through raft, retrying", "Start enough members for a quorum");

    public static Problem OldRelease(object id, string olderRelease, string release) => new(
        $"member {id} runs release {olderRelease}, which cannot form a cluster with release {release}",
        $"upgrade the cluster to 0.8.0 first, or stop all members and start them with {release}")
    { Cause = "See [upgrade](../operating/upgrade.md)" };

    public static Problem OldPeer(object level, object id, object olderLevel) => new(
        $"the cluster uses feature level {level}, but member {id} supports only level {olderLevel}",
        "upgrade that member's binary")
    { Cause = Upgrade };

    public static Problem NewerCommand(object index, string detail, object level) => new(
        $"log entry {index} holds a command of a newer release ({detail}), and this binary supports only feature "
            + $"level {level}",
        "The data directory is intact: upgrade the binary and start it again")
    { Cause = Upgrade };
}
