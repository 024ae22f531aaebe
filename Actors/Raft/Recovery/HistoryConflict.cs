using ActorEtcd.Dispatch;

namespace ActorEtcd.Raft.Recovery;

/// <summary>Raft to root: a peer knows this member with data that its directory does not continue, so the node must stop.</summary>
/// <param name="IsForked">The member has run on without data that it once had, and its directory is marked so that it does not again.</param>
internal sealed record HistoryConflict(MemberId Peer, bool IsForked) : INodeMessage
{
    /// <summary>The message for a directory that is marked as <see cref="IncarnationStatus.Forked"/>.</summary>
    public const string ForkedReason = "this data directory has run as a single-member cluster, "
        + "but a peer knows the member with other data or leads another history. " + Rejoin
        + " If the other members are all learners, first start the one with the newest "
        + "data once with --force-new-cluster, and add this member there with `etcdctl member add`. "
        + KeepOwnData;

    /// <summary>The remedy for a marked directory whose data is the wanted one.</summary>
    public const string KeepOwnData = "To keep this data instead, stop the other members, move their data away, and "
        + "start once with --force-new-cluster; if the last run had that flag already, first start once without it";

    private const string Rejoin = "To rejoin the cluster, move the data directory away and start with --initial-cluster-state=existing "
        + "and all members in --initial-cluster, without --force-new-cluster.";

    /// <summary>The peer leads another history.</summary>
    public bool Leads { get; init; }

    public string Reason => IsForked ? $"member {Peer} has connected: {ForkedReason}"
        : Leads ? $"the leader {Peer} lacks entries of this member's log: there are two histories, as after members were put "
            + "back to older data. Keep this data directory until a quorum serves the wanted history without this member. "
            + $"{Rejoin} To keep this history instead, stop all members, copy their data directories, start this one once with --force-new-cluster, "
            + "and add the others again with `etcdctl member add`"
        : $"member {Peer} knows this member with another data directory: this one is an old disk that was replaced, or was restored "
            + $"or recreated while the cluster kept its data. Keep it if it has served writes that you need. {Rejoin} "
            + "If you have the directory that it last ran on, you can put that back instead. "
            + "Only to discard the cluster's data, stop all members and restore the same snapshot on each before you start any";
}
