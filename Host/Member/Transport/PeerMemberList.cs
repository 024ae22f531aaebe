using System.Collections.Immutable;
using ActorEtcd.Members;
using ActorEtcd.Raft.Recovery;

namespace ActorEtcd.Host.Member.Transport;

/// <summary>A peer's response to a request for its member list.</summary>
/// <param name="ClusterId">The cluster.</param>
/// <param name="Members">All members.</param>
/// <param name="Version">The etcd version that the peer reports.</param>
internal sealed record PeerMemberList(ulong ClusterId, ImmutableArray<ActorEtcd.Members.Member> Members, string Version)
{
    /// <summary>The reason that <c>/health</c> gives on a peer URL during log recovery.</summary>
    public const string RecoveryReason = "LOG RECOVERY";

    /// <summary>The field of <c>/health</c> in which a member that was started with <c>--force-new-cluster</c> gives its id, until it leads.</summary>
    public const string ForcedField = "forced";

    /// <summary>The field of <c>/health</c> that only a member of a pair with an arbiter has: true or false.</summary>
    public const string HolderField = "holder";

    /// <summary>The field of <c>/health</c> with <see cref="SoleVoter"/>, in hexadecimal.</summary>
    public const string SoleVoterField = "sole-voter";

    /// <summary>The field of <c>/health</c> with <see cref="CommitIndex"/>.</summary>
    public const string CommitIndexField = "commit-index";

    /// <summary>The field of <c>/health</c> with <see cref="Removed"/>: hexadecimal, with commas.</summary>
    public const string RemovedField = "removed";

    /// <summary>The field of <c>/health</c> with <see cref="Instance"/>.</summary>
    public const string InstanceField = "instance";

    /// <summary>Tells the only member of a cluster from others with the same ids. Empty before release 0.9.0.</summary>
    public string Instance { get; init; } = string.Empty;

    /// <summary>The ids of former members.</summary>
    public ImmutableSortedSet<MemberId> Removed { get; init; } = [];

    /// <summary>The peer did not report <see cref="Removed"/>, because it is etcd or its <c>/health</c> failed.</summary>
    public bool OmitsRemoved { get; init; }

    /// <summary>A member that was removed between the two requests for this response still counts as listed.</summary>
    public MemberTable Table => MemberTable.Of(ClusterId, Members) with
    {
        Removed = Removed.Except(Members.Select(static member => member.Id)),
    };

    /// <summary>The peer URL that responded.</summary>
    public string Url { get; init; } = string.Empty;

    /// <summary>The responding member serves and has a leader. False during its own log recovery.</summary>
    public bool HasLeader { get; init; }

    /// <summary>The responding member is in log recovery, and so no part of a quorum.</summary>
    public bool IsRecovering { get; init; }

    /// <summary>The responding member if it reports <see cref="ForcedField"/>; otherwise none.</summary>
    public MemberId Forced { get; init; }

    /// <summary>The responding member is one of a pair with an arbiter.</summary>
    public bool HasArbiter { get; init; }

    /// <summary>It continues alone, and so has every committed entry.</summary>
    public bool IsHolder { get; init; }

    /// <summary>The latest incarnation of the only voter that a learner has seen.</summary>
    public Incarnation? SoleVoter { get; init; }

    /// <summary>That of a learner which reports <see cref="SoleVoter"/>; otherwise 0.</summary>
    public long CommitIndex { get; init; }
}
