namespace ActorEtcd.Host.Client.Grpc;

/// <summary>
/// Whether a failed write was not applied, or has an unknown outcome. Clients decide from the status what to repeat,
/// so members, proxies, the gateway, the audit log and our own clients must agree on it.
/// </summary>
internal static class CallOutcomes
{
    /// <summary>The user agent of our own clients, which understand a member's refusals.</summary>
    public const string OwnAgent = "actor-etcd";

    /// <summary>
    /// A standby's refusal of a linearizable read. It has already waited, so only another endpoint is worth trying.
    /// </summary>
    public const string StandbyStale = "etcdserver: standby cannot catch up with its source; "
        + "a serializable read (--consistency=s) returns its own copy, which may be stale";

    /// <summary>Only after this text does etcd's Go client repeat a write, at its next endpoint.</summary>
    public static readonly GrpcStatus TryElsewhere = new(StatusCode.Unavailable, "there is no connection available");

    /// <summary>The metadata of a client that has another endpoint, and prefers a refusal to a long wait.</summary>
    public static readonly KeyValuePair<string, string> FailsOver = new("fails-over", "true");

    /// <summary>The metadata of a client of ours that keeps its connection until it is asked to dial again.</summary>
    public static readonly KeyValuePair<string, string> StaysConnected = new("stays-connected", "true");

    /// <summary>
    /// The metadata of a call that only looks at the cluster: its failure is no symptom, and a standby reads its own
    /// copy.
    /// </summary>
    public static readonly KeyValuePair<string, string> Probe = new("actor-etcd-probe", "true");

    /// <summary>Whether the call had no effect, and another member or a later attempt may serve it.</summary>
    public static bool IsRefusedForNow(string text) => text is "etcdserver: no leader"
        or "etcdserver: too many requests"
        or "etcdserver: rpc not supported for learner"
        or "etcdserver: cluster is a read-only standby"
        or StandbyStale
        or "raft proposal dropped";

    /// <summary>Whether the write may have been applied, or may still be. Any other failure changed nothing.</summary>
    public static bool IsUnknown(GrpcStatus status)
    {
        bool isRefusal = IsRefusedForNow(status.Message) || status.Message == EtcdErrors.StandbyLoading.Message;
        return !isRefusal && (status.Code == StatusCode.Unknown || IsInterrupted(status.Code, status.Message));
    }

    /// <summary>Whether the call ended without a result. etcd 3.4 gives some timeouts the code Unknown.</summary>
    public static bool IsInterrupted(StatusCode code, string text)
        => code is StatusCode.Unavailable or StatusCode.Internal
            || IsOfContext(code)
            || text is "the server closed the stream" or "context canceled" or "context deadline exceeded"
            || text.StartsWith(EtcdErrors.Timeout.Message, StringComparison.Ordinal);

    /// <summary>After these codes, etcd's Go client repeats any call while its own context is alive.</summary>
    public static bool IsOfContext(StatusCode code) => code is StatusCode.DeadlineExceeded or StatusCode.Canceled;

    /// <summary>
    /// What a write gets in place of such a code. At the deadline that is etcd's status. Before it, the code is
    /// Unknown, because dotnet-etcd would repeat the write after Unavailable.
    /// </summary>
    public static GrpcStatus ForWrite(GrpcStatus interrupted, bool isPastDeadline)
        => isPastDeadline ? EtcdErrors.Timeout : new GrpcStatus(StatusCode.Unknown, interrupted.Message);
}
