using ActorEtcd.Log;

namespace ActorEtcd.Members;

/// <summary>Applies the quorum rule of <see cref="RaftConfiguration"/> to a member list.</summary>
internal static class MemberQuorum
{
    /// <summary>Whether those that meet the condition form a quorum of these members. Learners are ignored.</summary>
    public static bool HasQuorum(this IEnumerable<Member> members, Func<Member, bool> counts)
    {
        var voters = members.Where(static member => !member.IsLearner).ToLookup(static voter => voter.Id);
        var configuration = RaftConfiguration.OfVoters(voters.Select(static voter => voter.Key));
        return configuration.IsQuorum(id => voters[id].Any(counts));
    }
}
