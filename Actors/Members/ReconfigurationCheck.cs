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
        MemberChange.Add add => CheckAdd(add.Member),
        MemberChange.Remove => CheckRemove(change.Id),
        MemberChange.Promote => CheckPromote(change.Id),
        MemberChange.Update => EtcdError.None,
    };

    private EtcdError CheckAdd(Member added)
    {
        // A new voter may never start, so it is neither started nor healthy here.
        var voters = table.Voters.ToArray();
        Member[] after = [.. voters, added with { Id = MemberId.None, Name = "" }];

        // The second member of a cluster is let in although it cannot have started yet: that is how a cluster of one grows.
        var isSecond = voters is [var first] && IsStarted(first);
        if (!added.IsLearner && !isSecond && !after.HasQuorum(IsStarted))
        {
            return EtcdError.MemberNotEnoughStarted;
        }

        var isHealthy = voters.Length == 1 || after.HasQuorum(voter => !voter.Id.IsNone && IsHealthy(voter.Id));
        return isHealthy ? EtcdError.None : EtcdError.Unhealthy;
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

        // As in etcd, removing a member that has only just connected needs one healthy voter to spare.
        var isSettled = IsHealthy(id) || unready.Contains(id);
        var spare = isSettled ? null : left.FirstOrDefault(voter => IsHealthy(voter.Id));
        return left.HasQuorum(voter => voter != spare && IsHealthy(voter.Id)) ? EtcdError.None : EtcdError.Unhealthy;
    }

    private EtcdError CheckPromote(MemberId id)
    {
        if (table.Find(id) is not { IsLearner: true } learner)
        {
            // An unknown member or an existing voter is rejected when the change is applied.
            return EtcdError.None;
        }

        var after = table.Voters.Append(learner with { IsLearner = false });
        return !after.HasQuorum(voter => voter.Id == id || IsStarted(voter)) ? EtcdError.MemberNotEnoughStarted
            : Counts(id) ? EtcdError.None
            : EtcdError.LearnerNotReady;
    }

    private static bool IsStarted(Member member) => member.Name.Length > 0;

    private bool Counts(MemberId id) => id == self || (activeFor(id) is not null && !unready.Contains(id));

    private bool IsHealthy(MemberId id) => Counts(id) && (id == self || activeFor(id) > HealthInterval);
}
