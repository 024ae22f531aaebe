namespace ActorEtcd.Host.Member.Lifecycle;

/// <summary>This member was removed from its cluster and cannot start with its old data.</summary>
internal sealed class MemberRemovedException() : StartRefusedException("the member has been permanently removed from the cluster")
{
    /// <summary>The operator's next step. It is a log line of its own, because scripts match etcd's.</summary>
    public const string NextStep = "to use this member again, run `etcdctl member add NAME --peer-urls URLS` on the cluster, "
        + "and start it with an empty data directory and the settings that the command prints. Keep the old directory if you did not remove this member";
}
