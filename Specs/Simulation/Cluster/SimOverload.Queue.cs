using ActorEtcd.Messages;

namespace ActorEtcd.Specs.Simulation.Cluster;

/// <content>The cases in which the quorum needs a member whose entries wait in its WAL.</content>
internal sealed partial class SimOverload
{
    /// <summary>The lagging member stores and acknowledges, but responds to no read from its old state.</summary>
    private void LaggingVoter(SimMember leader)
    {
        var (sick, other) = Lag(leader, isOtherDown: false);
        Kill(other);
        var (term, since) = (Term, world.Now);
        _writers.Start();
        Wait(TimeSpan.FromSeconds(2));
        _writers.Stop();
        ExpectUnhindered(since, "a lagging member that the quorum needs");
        Expect(Term == term, $"election: term {term} became {Term} because of a lagging member");

        long acknowledged = world.History.Acknowledged;
        var all = new RangeRequest { Key = new byte[1], RangeEnd = new byte[1] };
        var read = world.Load.Call(sick, node => node.RangeAsync(all, SimUsers.Root));
        Wait(SecondsUpTo(2));
        sick.HealStages();
        if (Await(Allowance, () => read.IsCompleted, "a read gets no response") && read.Result.IsSuccess)
        {
            world.History.ReadCompleted(acknowledged, read.Result.Result!, isSerializable: false, "linearizable read");
        }

        long committed = world.Invariants.CommitMax;
        Await(Allowance, () => sick.Node!.AppliedIndex >= committed, "the lagging member does not catch up");
        Start(other);
    }

    /// <summary>Only the lagging member's WAL has what the other one lacks. It sends that, and hands over.</summary>
    private void LaggingLeader(SimMember leader)
    {
        var (_, other) = Lag(leader, isOtherDown: true);
        Kill(leader);
        Start(other);

        // Without writes, a member that is only slow could catch up before the election, and would then rightly stay.
        _writers.Start();
        Await(2 * Allowance, () => Leader == other, "a lagging member stays the leader");
        Achieve("a put with a lagging member", () => _writers.PutAsync(other, plan.ValueBytes), EtcdError.None);
        Start(leader);
    }

    private (SimMember Sick, SimMember Other) Lag(SimMember leader, bool isOtherDown)
    {
        SimMember sick = _writers.Avoided = AnyFollowerOf(leader);
        SimMember other = Group.Single(member => member != leader && member != sick);
        Afflict(plan.Stage, plan.Ailment, sick);
        Await(
            3 * FaultTime,
            () => sick.Raft!.Log.DroppedIndex > sick.Raft.Log.AppliedIndex,
            "a lagging member leaves no entries in its WAL");
        if (isOtherDown)
        {
            Kill(other);
            Await(
                3 * FaultTime,
                () => sick.Raft!.Log.DroppedIndex > other.Disk.Durable.LastIndex + 10,
                "writes do not go on with a lagging member");
        }

        _writers.Stop();
        Wait(SimMember.ElectionTimeout);
        return (sick, other);
    }
}
