namespace ActorEtcd.Host.Member.Hosting.Downing;

/// <summary>Chooses the instances to down, so that the rest reach each other and the store keeps its quorum.</summary>
/// <remarks>
/// Only availability depends on this choice: whichever instances are recorded as downed, they stop.
/// </remarks>
internal static class DowningDecision
{
    /// <param name="instances">Of two that are otherwise equal, the earlier one is kept.</param>
    /// <param name="voters">The store's voters, including those outside the Akka cluster.</param>
    /// <returns>
    /// Null if every choice would cost the quorum. Downing fewer is of no use, because Akka hands over no work while
    /// any member is unreachable.
    /// </returns>
    public static List<DowningCandidate>? VictimsOf(
        IReadOnlyList<DowningCandidate> instances, IReadOnlySet<MemberId> voters)
    {
        List<DowningCandidate> responding = [.. instances.Where(static one => one.Report is not null)];
        List<DowningCandidate> lost = [.. instances.Except(responding)
            .Where(one => one.IsUnreachable || responding.Exists(other => other.Suspects(one)))];

        // A voter that is leaving stops whatever is decided, so the quorum must hold without it.
        var voting = responding.FindAll(one => IsVoter(one) && !one.IsLeaving);
        List<DowningCandidate> others = [.. responding.Except(voting)
            .OrderBy(static one => one.IsLeaving)
            .ThenBy(one => responding.Count(one.IsCutFrom))];
        List<MemberId> outside = [.. voters.Except(instances.Select(static one => one.Member))
            .Where(id => voting.Count == 0 || voting.Exists(voter => voter.Report!.Peers.Contains(id)))];

        // The roll call has then passed through voters that no downing can affect.
        var isServedFromOutside = voting.Count == 0 && outside.Count > 0;
        var kept = ConnectedSubsetsOf(voting)
            .Where(group =>
                (group.Count == voting.Count && !lost.Exists(IsVoter)) || isServedFromOutside || HasQuorum(group))
            .Select(group => (Voters: group.Count, All: Extend(group, others)))
            .OrderByDescending(static choice => choice.Voters)
            .ThenByDescending(static choice => choice.All.Count)
            .ThenByDescending(static choice => choice.All.Exists(static one => one.Report!.IsLeader))
            .FirstOrDefault().All;
        return kept is null ? null : [.. lost, .. responding.Except(kept)];

        bool IsVoter(DowningCandidate instance) => voters.Contains(instance.Member);

        // A leader needs a link to each voter of its quorum. The store's links can differ from Akka's.
        bool HasQuorum(List<DowningCandidate> group)
        {
            List<MemberId> alive = [.. group.Select(static voter => voter.Member), .. outside];
            return group.Exists(static voter => voter.Report!.CanContinueAlone) || alive.Exists(leader =>
                alive.Count(id => id == leader || (Reaches(leader, id) && Reaches(id, leader))) > voters.Count / 2);
        }

        bool Reaches(MemberId from, MemberId to)
            => voting.Find(voter => voter.Member == from)?.Report!.Peers.Contains(to) ?? true;
    }

    /// <summary>The subsets without a broken link. Those with earlier instances come first.</summary>
    private static IEnumerable<List<DowningCandidate>> ConnectedSubsetsOf(List<DowningCandidate> instances)
    {
        if (instances is not [var first, .. var rest])
        {
            return [[]];
        }

        return ConnectedSubsetsOf(rest.FindAll(other => !first.IsCutFrom(other)))
            .Select(group => group.Prepend(first).ToList())
            .Concat(ConnectedSubsetsOf(rest));
    }

    // There are few voters, but too many other instances to try every subset.
    private static List<DowningCandidate> Extend(List<DowningCandidate> group, List<DowningCandidate> others)
    {
        List<DowningCandidate> kept = [.. group];
        foreach (var other in others)
        {
            if (!kept.Exists(other.IsCutFrom))
            {
                kept.Add(other);
            }
        }

        return kept;
    }
}
