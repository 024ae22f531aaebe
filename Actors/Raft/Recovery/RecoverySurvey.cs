using System.Collections.Immutable;
using ActorEtcd.Log;

namespace ActorEtcd.Raft.Recovery;

/// <summary>
/// The peers' reports to a member in <see cref="LogRecovery"/>, and whether they show all that it has forgotten. That needs a report
/// from <b>every</b> other voter, because a candidate that it voted for may be the only one to know the term. The voters are those of
/// the newest configuration that a voter reports, those after a change that one of them has not applied yet, since this member may
/// have committed it, and those after the removal of one of them.
/// In each of those lists, the members that lost data must not be a quorum, so that every quorum has a voter that has
/// its log. If the others are no quorum either, this member is needed in elections.
/// Single owner: the Raft state.
/// </summary>
/// <param name="self">This member.</param>
/// <param name="group">The configuration as this member last knew it.</param>
internal sealed class RecoverySurvey(MemberId self, RaftConfiguration group)
{
    private readonly Dictionary<MemberId, PeerMessage.RecoveryStatusReply> _reports = [];
    private long _groupIndex;

    /// <summary>The newest configuration that is known.</summary>
    public RaftConfiguration Group { get; private set; } = group;

    /// <summary>The other members that may be voters.</summary>
    public IEnumerable<MemberId> Voters => VoterLists.SelectMany(static voters => voters).Distinct().Where(voter => voter != self);

    public IEnumerable<MemberId> Silent => Voters.Where(voter => !_reports.ContainsKey(voter));

    /// <summary>Whether this member and the peers that have lost data too are a quorum.</summary>
    public bool IsQuorumLost => Group.IsQuorum(HasLostData);

    public IEnumerable<MemberId> LostVoters => Group.Voters.Where(HasLostData);

    /// <summary>
    /// Two voters whose logs conflict, each by any member list. This member's vote would choose the history, which only the operator may do.
    /// </summary>
    public (MemberId One, MemberId Other)? Conflict
    {
        get
        {
            var reports = _reports.Values.Where(report => report.Configuration?.IsVoter(report.From) == true || Voters.Contains(report.From)).ToArray();
            return (from one in reports
                    from other in reports
                    where one.Stamp?.Log?.ConflictsWith(other.Stamp?.Log) == true
                    select ((MemberId, MemberId)?)(one.From, other.From)).FirstOrDefault();
        }
    }

    private IEnumerable<ImmutableArray<MemberId>> VoterLists => Group.Voters
        .Select(_reports.GetValueOrDefault)
        .SelectMany(report =>
        {
            var pending = report?.Details.NextVoters ?? [];
            var appliedSince = report?.AppliedIndex > _groupIndex ? report.Configuration?.Voters ?? [] : [];
            return new[] { pending, appliedSince };
        })
        .Where(static voters => !voters.IsEmpty)
        .Prepend(Group.Voters);

    /// <returns>Whether the earlier reports were discarded, and must be requested again.</returns>
    public bool Record(PeerMessage.RecoveryStatusReply reply)
    {
        // Suppose that the sender won an election with this member's forgotten vote after the other peers had reported,
        // and then lost its data too. No report so far would show that term or its entries, and this member could vote
        // in it a second time. So the peers that still have their logs are asked again.
        var isNewLoss = reply.Status == RecoveryStatus.LogLost && !HasLostData(reply.From);
        if (isNewLoss)
        {
            _reports.Keys.Where(peer => !HasLostData(peer)).ToList().ForEach(peer => _reports.Remove(peer));

            // The sender may have reported that a voter was removed, and has now lost that entry. If the removed voter
            // were still left out of the survey, the only remaining copy of committed entries could be missed.
            _groupIndex = 0;
        }

        _reports[reply.From] = reply;
        if (reply.Configuration is { } configuration && configuration.IsVoter(reply.From) && reply.AppliedIndex > _groupIndex)
        {
            (Group, _groupIndex) = (configuration, reply.AppliedIndex);
        }

        return isNewLoss;
    }

    /// <summary>The end of the most up-to-date log, which is at or after every entry that this member acknowledged.</summary>
    /// <returns>Null while the reports do not suffice.</returns>
    public LogEnd? Floor()
    {
        if (Silent.Any() || Conflict is not null || !VoterLists.All(Suffices))
        {
            return null;
        }

        return Voters.Select(voter => _reports[voter])
            .Select(static report => new LogEnd(report.Details.LastTerm, report.LastIndex))
            .Aggregate(static (one, other) => one.Reaches(other) ? one : other);
    }

    public bool HasLostData(MemberId member) =>
        member == self || _reports.GetValueOrDefault(member)?.Status == RecoveryStatus.LogLost;

    private bool Suffices(ImmutableArray<MemberId> voters)
    {
        var configuration = new RaftConfiguration(voters, []);
        return configuration.IsQuorum(voter => !HasLostData(voter))
            || (voters.Length > 1 && !configuration.IsQuorum(HasLostData));
    }
}
