using ActorEtcd.Log;
using ActorEtcd.Raft;
using ActorEtcd.Raft.Arbiter;
using ActorEtcd.Specs.Support.Simulation;

namespace ActorEtcd.Specs.Actors.Simulation.Raft;

/// <summary>Connects the members of a run to their arbiter, and checks what a pair promises.</summary>
internal sealed class RaftSimPair
{
    private readonly RaftSimWorld _world;

    public RaftSimPair(RaftSimWorld world)
    {
        _world = world;
        Arbiter = new SimArbiter(world.Random, world.After, world.Check)
        {
            FaultRate = world.Settings.ArbiterFaultRate,
            Written = Written,
        };
        Safety = new PairSafety(Arbiter, world.Check);
        Faults = new RaftSimPairFaults(world, this);
        Bugs = new RaftSimPairBugs(world.Settings.Bug, Arbiter);
    }

    public SimArbiter Arbiter { get; }

    public PairSafety Safety { get; }

    public RaftSimPairFaults Faults { get; }

    public RaftSimPairBugs Bugs { get; }

    public RaftSimMember[] Voters => [.. _world.Members.Where(member => _world.Changes.Group.IsVoter(member.Id))];

    /// <summary>Either voter could claim the record, and both say so.</summary>
    public bool IsProtected => Voters.All(member => CanClaim(member) && SaysProtected(member));

    /// <summary>A member has lost its data, and its peer cannot prove that it wrote nothing alone.</summary>
    public bool MustWait => _world.Members.Any(member =>
        member is { HasLostLog: false, State: { Pair.IsHolder: false } s }
        && member.Group.IsVoter(member.Id)
        && _world.Members.Any(peer => peer.HasLostLog && member.Group.IsVoter(peer.Id))
        && !(member.Group.Epoch.IsNone && PairSafety.EpochOf(member.Id, member.Disk.Durable.ToRecovered()).IsNone)
        && (!CanClaim(member) || Membership.PendingVoters(s)?.IsSoleVoter(member.Id) == false));

    public IArbiter? ArbiterOf(RaftSimMember member) =>
        member.Store is { } store ? new Link(this, member, store) : null;

    public bool CanClaim(RaftSimMember member) =>
        member.Store is { } store && Safety.Admits(member.Id, member.Disk.Durable.ToRecovered(), store);

    public void Stepped(RaftState s)
    {
        if (s.Pair.IsHolder)
        {
            Safety.CheckOneIsAlone(_world.Members.Select(static member => member.State));
        }
    }

    /// <summary>Call it when an entry is committed or a record changes.</summary>
    public void CheckAdmitted()
    {
        foreach (var member in _world.Members)
        {
            if (member is { IsInGroup: true, HasLostLog: false } && !_world.Invariants.HasAllCommitted(member))
            {
                Safety.CheckIsBarred(member.Id, member.Disk.Durable);
            }
        }
    }

    public void CheckHealed()
    {
        if (Voters is [{ Store: { } one }, { Store: { } other }] && one == other)
        {
            _world.Check(IsProtected, "the pair is not protected after healing");
            return;
        }

        _world.Check(!Voters.Any(SaysProtected), "a member says that it is protected without a common arbiter");
        _world.Check(
            Voters is [{ Store: not null }, { Store: not null }] || _world.Changes.Group.Epoch == ArbiterEpoch.None,
            "the arbiter was not dropped");
    }

    private static bool SaysProtected(RaftSimMember member) =>
        member.State is { } s && PairStatus.Of(s).Protection == Protection.Protected;

    private void Written(ulong name, ArbiterRecord record)
    {
        _world.Trace($"record {name:x} has epoch {record.Epoch} and holder {record.Holder}");
        CheckAdmitted();
        if (_world.Members.FirstOrDefault(member => member.Id == record.Holder) is { HasLostLog: false } holder)
        {
            Safety.CheckHolderCanReturn(holder.Id, holder.Disk.Durable);
            Faults.AtCriticalMoment(holder);
        }
    }

    private sealed class Link(RaftSimPair pair, RaftSimMember member, int store) : IArbiter
    {
        public void Begin(ArbiterCall call, Action<ArbiterResponse> respond)
        {
            var epoch = member.State!.Pair.Epoch.Number;
            pair.Arbiter.Send(member.Id, call, () => pair.Bugs.Execute(store, call, epoch), respond);
        }
    }
}
