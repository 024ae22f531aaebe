using ActorEtcd.Log;

namespace ActorEtcd.Members;

/// <summary>
/// The strict reconfiguration check (etcd: <c>mayAddMember</c>, <c>mayRemoveMember</c> and <c>mayPromoteMember</c>). It refuses a
/// change after which the running members would not be a quorum. A member counts as started once it has published its name.
/// </summary>
/// <param name="table">The current members.</param>
/// <param name="self">The member that was asked.</param>
/// <param name="activeFor">How long a peer has responded without interruption; null if it is inactive.</param>
/// <param name="unready">The peers that respond, but report that they have no <see cref="IQuorumStanding"/>.</param>
internal sealed class ReconfigurationCheck(MemberTable table, MemberId self, Func<MemberId, TimeSpan?> activeFor, IReadOnlySet<MemberId> unready)
{
    /// <summary>How long a member must have been connected to count as healthy.</summary>
    public static readonly TimeSpan HealthInterval = TimeSpan.FromSeconds(5);

    public EtcdError Check(MemberChange change) => change switch
    {
        MemberChange.Add add => CheckAdd(add.Member.IsLearner),
        MemberChange.Remove => CheckRemove(change.Id),
        MemberChange.Promote => CheckPromote(change.Id),
        _ => EtcdError.None,
    };

    private EtcdError CheckAdd(bool isLearner)
    {
        var voters = table.Voters.ToArray();
        var started = voters.Count(IsStarted);

        // The second member of a cluster is let in although it cannot have started yet: that is how a cluster of one grows.
        var isSecond = voters.Length == 1 && started == 1;
        if (!isLearner && !isSecond && started < Majority(voters.Length + 1))
        {
            return EtcdError.MemberNotEnoughStarted;
        }

        // A learner does not change the quorum size. A new voter does, and may never start.
        var needed = isLearner ? Majority(voters.Length) : Majority(voters.Length + 1);
        return voters.Length == 1 || voters.Count(voter => IsHealthy(voter.Id)) >= needed ? EtcdError.None : EtcdError.Unhealthy;
    }

    private EtcdError CheckRemove(MemberId id)
    {
        if (table.Find(id) is { IsLearner: true })
        {
            return EtcdError.None;
        }

        var voters = table.Voters.ToArray();
        var left = voters.Where(voter => voter.Id != id).ToArray();
        if (!left.HasQuorum(IsStarted))
        {
            return EtcdError.MemberNotEnoughStarted;
        }

        // An inactive member may only be restarting. It would then commit its own removal, so the others must be a quorum without it.
        if (id != self && activeFor(id) is null)
        {
            return left.HasQuorum(voter => Counts(voter.Id)) ? EtcdError.None : EtcdError.Unhealthy;
        }

        var healthy = left.Count(voter => IsHealthy(voter.Id)) + (IsHealthy(id) || unready.Contains(id) ? 1 : 0);
        return healthy - 1 < Majority(voters.Length - 1) ? EtcdError.Unhealthy : EtcdError.None;
    }

    private EtcdError CheckPromote(MemberId id)
    {
        if (table.Find(id) is not { IsLearner: true })
        {
            // An unknown member or an existing voter is rejected when the change is applied.
            return EtcdError.None;
        }

        var voters = table.Voters.ToArray();
        return voters.Count(IsStarted) + 1 < Majority(voters.Length + 1) ? EtcdError.MemberNotEnoughStarted
            : Counts(id) ? EtcdError.None
            : EtcdError.LearnerNotReady;
    }

    private static bool IsStarted(Member member) => member.Name.Length > 0;

    private static int Majority(int voters) => RaftConfiguration.Majority(voters);

    private bool Counts(MemberId id) => id == self || (activeFor(id) is not null && !unready.Contains(id));

    private bool IsHealthy(MemberId id) => Counts(id) && (id == self || activeFor(id) > HealthInterval);
}
