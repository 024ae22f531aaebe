using ActorEtcd.Raft;
using ActorEtcd.Raft.Recovery;

namespace ActorEtcd.Specs.Simulation.Cluster;

/// <summary>
/// What a member must have applied whenever it serves. It is checked after every turn and not for each response, because a request can
/// arrive at any of them. The bounds come from the disk and from the cluster's history, not from the product's rule.
/// </summary>
internal sealed class SimServing(SimWorld world)
{
    /// <summary>For the current run: what the member had durably committed before it.</summary>
    private readonly Dictionary<SimMember, long> _committed = [];

    /// <summary>For all later runs: what the cluster had committed, users included, when the member was found to lack it.</summary>
    private readonly Dictionary<SimMember, long> _lacked = [];

    /// <summary>For the current run: the same, from the beginning of a log recovery that may not be durable yet.</summary>
    private readonly Dictionary<SimMember, long> _recovering = [];

    /// <summary>The member has read its log. The only member of a cluster has committed whatever it has applied and still holds.</summary>
    public void Started(SimMember member)
    {
        var log = member.Disk.Durable.ToRecovered();
        long appliedAlone = world.Members.Count == 1 ? Math.Min(world.Invariants.CommitMax, log.BaseIndex + log.Entries.Length) : 0;
        _committed[member] = Math.Max(log.CommitIndex, appliedAlone);
        _recovering.Remove(member);
    }

    public void Emptied(SimMember member) => _lacked[member] = world.Invariants.CommitMax;

    /// <summary>An older copy is valid until a peer contradicts it.</summary>
    public void RolledBack(SimMember member) => _lacked.Remove(member);

    public void Stepped(SimMember member, RaftState s)
    {
        if (s.Recovery is not null)
        {
            _recovering.TryAdd(member, world.Invariants.CommitMax);
            if (s.Incarnations is { Durable.Status: IncarnationStatus.Recovering })
            {
                _lacked[member] = _recovering[member];
            }
        }

        if (!member.IsServing)
        {
            return;
        }

        long applied = member.Node!.AppliedIndex;
        long committed = _committed.GetValueOrDefault(member);
        long lacked = Math.Max(_lacked.GetValueOrDefault(member), _recovering.GetValueOrDefault(member));
        if (applied < committed)
        {
            world.Fail($"member {member.Id} serves at index {applied}, although it had durably committed {committed}");
        }
        else if (applied < lacked)
        {
            world.Fail($"member {member.Id} serves at index {applied}, without the data and users that the cluster had at {lacked}");
        }
    }
}
