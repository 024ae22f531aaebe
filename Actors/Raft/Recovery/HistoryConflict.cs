using ActorEtcd.Dispatch;

namespace ActorEtcd.Raft.Recovery;

/// <summary>Raft to root: a peer knows this member with data that its directory does not continue, so the node must stop.</summary>
/// <param name="IsForked">The member has run on without data that it once had, and its directory is marked so that it does not again.</param>
internal sealed record HistoryConflict(MemberId Peer, bool IsForked) : INodeMessage
{
    /// <summary>The message for a directory that is marked as <see cref="IncarnationStatus.Forked"/>.</summary>
    public const string ForkedReason = "this data directory has run as a single-member cluster, "
        + "but a peer knows the member with other data or leads another history. "
        + Remedies.Rejoin + " " + Remedies.InsteadOfRejoining;

    /// <summary>The peer leads another history.</summary>
    public bool Leads { get; init; }

    public string Reason => IsForked ? $"member {Peer} has connected: {ForkedReason}"
        : Leads ? $"the leader {Peer} lacks entries of this member's log: there are two histories, as after members were put "
            + "back to older data. Keep this data directory until a quorum serves the wanted history without this member. "
            + $"{Remedies.Rejoin} To keep this history instead, {Remedies.ChooseHistory}"
        : $"member {Peer} knows this member with another data directory: this one is an old disk that was replaced, or was restored "
            + $"or recreated while the cluster kept its data. Keep it if it has served writes that you need. "
            + Remedies.Rejoin + " If you have the directory that it last ran on, you can put that back instead. "
            + "Only to discard the cluster's data, stop all members and restore the same snapshot on each before you start any";
}
