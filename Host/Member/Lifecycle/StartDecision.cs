using ActorEtcd.Members;
using ActorEtcd.Problems;

namespace ActorEtcd.Host.Member.Lifecycle;

/// <summary>How a member starts.</summary>
internal closed record StartDecision
{
    /// <summary>Open the existing data.</summary>
    /// <param name="Members">A member list from the peers that replaces the one on disk, or null.</param>
    public sealed record Restart(MemberTable? Members = null) : StartDecision;

    /// <summary>Found a new cluster.</summary>
    public sealed record Bootstrap(MemberId Self, MemberTable Members) : StartDecision;

    /// <summary>Join under an id that never ran. <c>Quarantine</c> says why existing files are quarantined first; null if there are none.</summary>
    public sealed record Join(MemberId Self, MemberTable Members, string? Quarantine = null) : StartDecision;

    /// <summary>Like <see cref="Join"/>, but the id ran before, so the member must not vote until it has recovered the log.</summary>
    public sealed record Recover(MemberId Self, MemberTable Members, string? Quarantine = null) : StartDecision;

    /// <summary>Do not start. <c>AwaitsQuorum</c> means that later responses from the peers may change the decision.</summary>
    public sealed record Refuse(Problem Problem, bool AwaitsQuorum = false) : StartDecision
    {
        public string Reason => Problem.Line;

        /// <summary>The peers run another cluster than this member would.</summary>
        public bool IsOtherCluster { get; init; }

        /// <summary>
        /// A peer has proven that the directory lacks data. That is stored, because the peer may be unreachable at the
        /// next start.
        /// </summary>
        public bool IsOutdated { get; init; }
    }

    /// <summary>Do not start: the cluster has removed this member.</summary>
    public sealed record Removed : StartDecision;
}
