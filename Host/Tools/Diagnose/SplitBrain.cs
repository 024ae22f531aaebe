using ActorEtcd.Host.Server.Diagnosis;

namespace ActorEtcd.Host.Tools.Diagnose;

/// <summary>
/// Finds members that have one cluster id, but two quorums. Different lists or two leaders alone prove nothing: a
/// member may lag behind a change, and a deposed leader may not know it yet. Neither has a quorum of its own.
/// </summary>
internal static class SplitBrain
{
    /// <returns>The members of each side, the largest side first; none if the cluster is whole.</returns>
    public static RunningMember[][] SidesOf(IEnumerable<RunningMember> running)
    {
        RunningMember[][] groups =
        [
            .. running.Where(static member => member.Peers.Count > 0)
                .GroupBy(static member => string.Join(',', member.Peers.Select(static peer => peer.Id).Order()))
                .Select(static group => group.ToArray())
                .OrderByDescending(static group => group.Length),
        ];
        return [.. groups.Where(one => groups.Any(other => LeadsApart(one, other) || LeadsApart(other, one)))];
    }

    /// <summary>Whether one group has a leader and a quorum, and the other a quorum that is foreign to it.</summary>
    private static bool LeadsApart(RunningMember[] led, RunningMember[] other)
    {
        // A forced copy of a member has the id of the original.
        bool IsForeign(RunningMember member)
            => !led[0].Lists(member.Report.Id) || led.Any(copy => copy.Report.Id == member.Report.Id);

        return led != other && led.Any(static member => member.Report.Leads)
            && IsQuorum(led, rival: other) && IsQuorum([.. other.Where(IsForeign)], rival: led);
    }

    /// <summary>A voter that did not respond counts if the group reaches it, and the rival cannot count it.</summary>
    private static bool IsQuorum(RunningMember[] group, RunningMember[] rival)
    {
        if (group.Length == 0)
        {
            return false;
        }

        MemberReport[] voters = [.. group[0].Peers.Where(static peer => !peer.IsLearner)];
        var backers = voters.Count(voter => group.Any(member => member.Report.Id == voter.Id
            || (member.Report.Reaches(voter) == true && !rival[0].Lists(voter.Id))));
        return backers > voters.Length / 2 || group.Any(static member => PairFindings.ContinuesAlone(member.Report));
    }
}
