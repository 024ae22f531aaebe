using ActorEtcd.Log;
using ActorEtcd.Raft;

namespace ActorEtcd.Specs.Support.Simulation;

/// <summary>
/// The invariants of a pair that both simulators check. They judge the disks and the arbiter's store, and call none of
/// the product's rules for a pair.
/// </summary>
/// <param name="check">Fails the run with the message unless the condition holds.</param>
internal sealed class PairSafety(SimArbiter arbiter, Action<bool, string> check)
{
    /// <summary>That of the last configuration, except that removing the peer keeps it.</summary>
    public static ArbiterEpoch EpochOf(MemberId member, LogRecovered log)
    {
        var group = log.Manifest?.Configuration ?? RaftConfiguration.Empty;
        var epoch = group.Epoch;
        foreach (var entry in log.Entries.Where(static entry => entry.Kind == EntryKind.ConfigurationChange))
        {
            group = RaftSafety.Apply(group, entry);
            epoch = group.IsSoleVoter(member) ? epoch : group.Epoch;
        }

        return group.IsVoter(member) ? epoch : ArbiterEpoch.None;
    }

    /// <summary>Whether a member that starts from this log could claim the record.</summary>
    public bool Admits(MemberId member, LogRecovered log, int? store = null)
    {
        var epoch = EpochOf(member, log);
        return arbiter.Find(epoch.Record, store) is { Epoch: > 0 } record && record.Epoch <= epoch.Number
            && (record.Holder.IsNone || record.Holder == member);
    }

    public void CheckOneIsAlone(IEnumerable<RaftState?> members) => check(
        members.Count(static s => s?.Configuration.Voters.Length == 2 && s.EffectiveVoters.IsSoleVoter(s.Id)) <= 1,
        "two members are each a quorum");

    /// <summary>For a member whose disk lacks a committed entry.</summary>
    public void CheckIsBarred(MemberId member, LogState durable) => check(
        !Admits(member, durable.ToRecovered()), $"the record admits member {member}, which lacks a committed entry");

    /// <summary>The holder must be able to claim again after a crash, because its peer cannot.</summary>
    public void CheckHolderCanReturn(MemberId member, LogState durable)
    {
        var epoch = EpochOf(member, durable.ToRecovered());
        var isAhead = arbiter.Find(epoch.Record) is { } record && record.Holder == member
            && record.Epoch > epoch.Number;
        check(!isAhead, $"member {member} holds an epoch that its disk lacks, so a crash would lock out both");
    }
}
