using ActorEtcd.Client;
using ActorEtcd.Messages;

namespace ActorEtcd.Specs.Simulation.Cluster;

/// <content>The cases in which a bound could hold back the very entry that would end the overload.</content>
internal sealed partial class SimOverload
{
    /// <summary>A linearizable read needs the new leader's first entry, and no disk makes room for that.</summary>
    private void NewLeader(SimMember leader)
    {
        Afflict(SimStageName.Data, SimAilment.Hung, Group);
        if (world.Random.Next(3) == 0)
        {
            Wait(SecondsUpTo(4));
        }
        else
        {
            AwaitBound();
        }

        Kill(Leader ?? leader);
        long committed = world.Invariants.CommitMax;
        AwaitBound();

        // A member that the old quorum has left behind needs more than a reserve. It may hold every entry, but have
        // used up its window for them. Admission must keep that from happening to a quorum.
        int minority = (world.Members.Count - 1) / 2;
        SimMember[] full = [.. Group.Where(static member => member.Raft!.Flow.Window.FreeBytes <= 0).Take(minority)];
        foreach (SimMember behind in Group.Where(member => member.Raft!.Log.LastIndex < committed).Union(full))
        {
            behind.HealStages();
        }

        var read = new RangeRequest { Key = Bytes.FromUtf8(SimLoad.KeyOf(0)) };
        foreach (SimMember member in Group)
        {
            Achieve(member, "a read after a failover", node => node.RangeAsync(read, SimUsers.Root));
        }

        Array.ForEach([.. world.Members], static member => member.IsInGroup = true);
    }

    /// <summary>No checkpoint fits on the disks until the values in the windows are deleted and compacted.</summary>
    private void FullDisk()
    {
        Wait(TimeSpan.FromSeconds(4));
        Afflict(SimStageName.Data, SimAilment.Hung, Group);
        AwaitBound();
        _writers.Stop();
        Array.ForEach(Group, static member => member.HealStages());
        Afflict(SimStageName.Data, SimAilment.Full, Group);
        Wait(SecondsUpTo(10));

        // A member that the quorum has left behind, with the entries in its WAL or without them, cannot apply the
        // delete, and needs a larger disk. Admission must keep that from happening to a quorum.
        long committed = world.Invariants.CommitMax;
        Wait(SimMember.Heartbeat);
        SimMember[] current =
            [.. Group.Where(member => member.Raft!.Log.LastIndex >= committed && !member.Raft.Flow.IsFarBehind)];
        if (current.Length <= Group.Length / 2)
        {
            Expect(false, "admission: a quorum lags by more than its windows");
            return;
        }

        SimMember asked = current[world.Random.Next(current.Length)];
        var delete = new DeleteRangeRequest(Bytes.FromUtf8(SimWriters.Prefix), Bytes.FromUtf8($"{SimWriters.Prefix}~"));
        Achieve(asked, "a delete on full disks", node => node.DeleteRangeAsync(delete, SimUsers.Root));
        Achieve(asked, "a compaction on full disks", Compact, orElse: EtcdError.Compacted);
        ExpectWrites("after a delete and a compaction have freed the disks");
        _writers.Stop();
        committed = world.Invariants.CommitMax;
        Await(
            Allowance,
            () => current.All(member => member.Node!.AppliedIndex >= committed),
            "a delete and a compaction do not free the disk of a member that had kept up");

        ValueTask<OpResult> Compact(EtcdNode node) => node.CompactAsync(new CompactionRequest(world.History.Revision));
    }

    /// <summary>Every quorum has a member without room, until the followers are removed.</summary>
    private void Replacement(SimMember leader)
    {
        SimMember first = AnyFollowerOf(leader);
        SimMember second = Group.Single(member => member != leader && member != first);

        // Without a WAL, a member cannot store the change either.
        SimStageName stage = plan.Stage == SimStageName.Wal ? SimStageName.Data : plan.Stage;
        Afflict(stage, SimAilment.Hung, first, second);
        if (world.Random.Next(2) == 0)
        {
            Kill(first);
        }

        Wait(SimMember.ElectionTimeout);
        long admitted = leader.Raft!.Log.LastIndex;
        AwaitBound();

        // For so long the leader has counted on the dead member's window. What that let in can exceed a reserve.
        if (!first.IsUp && second.Raft!.Log.LastIndex < admitted)
        {
            second.HealStages();
        }

        // The one that stays must be able to store the first change.
        foreach (SimMember removed in new[] { first, second }.OrderBy(static member => member.Raft?.Log.LastIndex))
        {
            Achieve(leader, "a removal", node => node.MemberRemoveAsync(removed.Id), orElse: EtcdError.MemberNotFound);
            Wait(SecondsUpTo(2));
            world.Changes.StopRemoved();
        }

        ExpectWrites("after the slow members were removed");
        SimMember spare = world.Members[^1];
        Achieve(leader, "an addition", node => node.MemberAddAsync(spare.Description(isLearner: false)));
        Await(Allowance, () => spare.IsServing, "the new member does not serve");
        ExpectWrites("after the slow members were replaced");
    }

    /// <summary>
    /// One member accepts larger requests than the others, so its entries can exceed their whole windows. Those are
    /// partly filled, and no other write makes a checkpoint due.
    /// </summary>
    private void LargeEntry(SimMember leader)
    {
        SimMember generous = AnyFollowerOf(leader);
        Kill(generous);
        generous.RequestBytesMax = plan.EntryBytesMax;
        Start(generous);
        Await(Allowance, IsServing, "a member does not start with a larger request limit");
        for (int round = 0; round < 4 && !world.IsOver; round++)
        {
            _writers.Start();
            Wait(SecondsUpTo(2));
            _writers.Stop();
            int bytes = world.Random.Next(plan.EntryBytesMax / 3, plan.EntryBytesMax - 100);
            Achieve($"a put of {bytes} bytes", () => _writers.PutAsync(generous, bytes), EtcdError.None);
        }
    }

    /// <summary>Runs until the cluster has taken no write for a while.</summary>
    private void AwaitBound()
    {
        TimeSpan since = world.Now;
        TimeSpan quiet = 2 * SimMember.ElectionTimeout;
        Await(
            FaultTime + Allowance,
            () => world.Now - since > quiet && world.Now - _writers.LastSuccessAt > quiet,
            "writes do not stop at a hung stage");
    }

    private void ExpectWrites(string when)
    {
        // More than the reserve of a window could take.
        TimeSpan since = world.Now;
        long bytes = Group.Min(static member => member.NodeSettings.Raft.WindowBytes) / 2;
        _writers.Start();
        while (_writers.BytesWrittenSince(since) < bytes && !world.IsOver)
        {
            Expect(world.Now - since < 2 * Allowance, $"progress: writes do not go on {when}");
            Wait(SimMember.ElectionTimeout);
        }
    }

    private void Achieve<T>(
        SimMember member, string what, Func<EtcdNode, ValueTask<T>> call, EtcdError orElse = EtcdError.None)
        where T : notnull => Achieve(what, () => world.Load.Call(member, call), orElse);

    /// <summary>Repeats a request, as an operator would.</summary>
    /// <param name="orElse">The error which shows that an earlier attempt has succeeded.</param>
    private void Achieve<T>(string what, Func<Task<SimOutcome<T>>> attempt, EtcdError orElse)
        where T : notnull
    {
        for (TimeSpan since = world.Now; !world.IsOver; Wait(SimMember.Heartbeat))
        {
            Task<SimOutcome<T>> call = attempt();
            if (!Await(Allowance, () => call.IsCompleted, $"{what} gets no response")
                || call.Result.IsSuccess || (call.Result.IsKnown && call.Result.Error == orElse))
            {
                return;
            }

            Expect(world.Now - since < Allowance, $"progress: {what} keeps failing with {call.Result.Error}");
        }
    }
}
