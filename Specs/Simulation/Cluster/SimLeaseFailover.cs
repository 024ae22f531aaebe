using ActorEtcd.Messages;
using ActorEtcd.Raft;

namespace ActorEtcd.Specs.Simulation.Cluster;

/// <summary>
/// Replaces the leader under leases of every age, whose holders renew on time, late or never. This checks how much
/// time the failover adds; <see cref="SimLeases"/> checks in every run that no lease ends early.
/// </summary>
internal sealed class SimLeaseFailover(SimWorld world)
{
    private const int Holders = 90;

    private static readonly int[] Ttls = [2, 3, 5, 10, 16];

    /// <summary>A tick of the lease actor and a commit, for the checkpoint and again for the revoke.</summary>
    private static readonly TimeSpan Granularity = TimeSpan.FromMilliseconds(300);

    private readonly List<(LeaseId Id, TimeSpan Ttl, TimeSpan EndsAt)> _abandoned = [];
    private readonly List<LeaseId> _punctual = [];
    private readonly HashSet<int> _lateTtlClasses = [];

    public static SimSettings TwoTransfers
        => Settings(seed: 1) with { Script = static world => new SimLeaseFailover(world).TransferTwice() };

    private SimMember? Leader => world.Members
        .Where(static member => member is { IsUp: true, Raft.Role: RaftRole.Leader })
        .MaxBy(static member => member.Raft!.Term);

    public static SimSettings Settings(int seed) => new()
    {
        Seed = seed,
        Members = seed % 3 == 0 ? 5 : 3,
        Clients = 0,
        Watchers = 0,
        IsFifo = true,
        DelayMax = TimeSpan.FromMilliseconds(3),
        CatchUpEntries = 5000,
        ResetRate = 1,
        Script = static world => new SimLeaseFailover(world).Run(Habit.Punctual, Habit.LateOnce, Habit.Dead),
    };

    /// <summary>No checkpoint is suspended, so the tighter limit holds for every lease.</summary>
    public static SimSettings WithoutLateHolders(int seed)
        => Settings(seed) with { Script = static world => new SimLeaseFailover(world).Run(Habit.Punctual, Habit.Dead) };

    private void Run(params Habit[] habits)
    {
        world.RunUntil(TimeSpan.FromMinutes(1), () => world.Members.All(static member => member.IsServing));
        world.RunUntil(world.Now + TimeSpan.FromSeconds(3));
        var leader = Leader!;
        var failsAt = world.Now + TimeSpan.FromSeconds(Ttls[^1] + 1);
        for (var holder = 0; holder < Holders; holder++)
        {
            var follower = world.Members[(leader.Number + 1 + world.Random.Next(2)) % world.Members.Count];
            _ = HoldAsync(follower, Ttls[holder % Ttls.Length], habits[holder % habits.Length], failsAt);
        }

        world.RunUntil(failsAt);
        world.Check(!_punctual.Any(world.Leases.HadCheckpoint), "a lease that is renewed on time has a checkpoint");
        Depose(leader);
        var isReplaced = world.RunUntil(
            failsAt + TimeSpan.FromSeconds(5),
            () => Leader is { Raft: { } s } next && next != leader && s.Log.AppliedIndex >= s.Leading!.TermStartIndex);
        world.Check(isReplaced, "no successor was elected");
        var allowed = world.Now - failsAt + SimMember.ElectionTimeout + Granularity;
        world.RunUntil(failsAt + TimeSpan.FromSeconds(Ttls[^1] + 5));
        world.Check(_abandoned.Count + _punctual.Count == Holders, "a holder has failed");
        world.Check(!_punctual.Any(world.Leases.IsGone), "a live holder has lost its lease");
        foreach (var (id, ttl, endsAt) in _abandoned)
        {
            // A checkpoint follows each halving of the time that is left, and holds whole seconds.
            var left = Math.Max(1, (endsAt - failsAt).TotalSeconds);
            var mayRestart = _lateTtlClasses.Contains(int.Log2((int)ttl.TotalSeconds));
            var addedMax = mayRestart ? ttl : TimeSpan.FromSeconds(Math.Min(ttl.TotalSeconds / 2, left));
            var added = (world.Leases.EndOf(id) ?? world.Now) - endsAt - allowed;
            world.Check(added <= addedMax, $"the failover added {added} to lease {id} of {ttl}, with {left} s left");
        }
    }

    private void TransferTwice()
    {
        const int TtlSeconds = 16;
        world.RunUntil(TimeSpan.FromMinutes(1), () => world.Members.All(static member => member.IsServing));
        _ = HoldAsync(Leader!, TtlSeconds, Habit.Dead, world.Now + TimeSpan.FromSeconds(TtlSeconds));
        world.RunUntil(world.Now + TimeSpan.FromMinutes(1), () => _abandoned.Count > 0);
        var ((id, ttl, endsAt), term) = (_abandoned[0], Leader!.Raft!.Term);
        foreach (var secondsLeft in (int[])[3, 1])
        {
            world.RunUntil(endsAt - TimeSpan.FromSeconds(secondsLeft));
            Leader!.Tell("raft", new TransferLeadership(MemberId.None));
        }

        world.RunUntil(endsAt + (ttl / 2));
        world.Check(Leader!.Raft!.Term == term + 2, "the leadership has not moved twice");
        world.Check(world.Leases.IsGone(id), "the transfers have restarted the lease");
    }

    private void Depose(SimMember leader)
    {
        switch (world.Settings.Seed % 4)
        {
            case 0:
                leader.CrashNow();
                break;
            case 1:
                leader.Pause(TimeSpan.FromSeconds(0.75));
                break;
            case 2:
                world.Network.Isolate(leader);
                break;
            default:
                leader.Tell("raft", new TransferLeadership(MemberId.None));
                break;
        }
    }

    private async Task HoldAsync(SimMember member, int ttlSeconds, Habit habit, TimeSpan failsAt)
    {
        var ttl = TimeSpan.FromSeconds(ttlSeconds);
        await world.Load.Delay(failsAt - world.Now - (ttl * world.Random.NextDouble()));
        var (grant, askedAt) = (new LeaseGrantRequest(LeaseId.None, ttlSeconds), world.Now);
        var granted = await world.Load.Call(member, node => node.LeaseGrantAsync(grant, SimUsers.Root));
        var id = ((LeaseGrantResult)granted.Result!).Id;
        world.Leases.Granted(id, askedAt, ttlSeconds);
        if (habit == Habit.Punctual)
        {
            _punctual.Add(id);
            while (!world.IsHealed)
            {
                await RenewAsync(member, id, after: ttl / 3);
            }

            return;
        }

        // Some of these renewals meet their checkpoint in flight, or the failover.
        var lateness = 0.5 + (0.3 * Math.Pow(world.Random.NextDouble(), 2));
        if (habit == Habit.LateOnce && world.Now + (ttl * lateness) < failsAt + SimMember.ElectionTimeout)
        {
            _lateTtlClasses.Add(int.Log2(ttlSeconds));
            await RenewAsync(member, id, after: ttl * lateness);
        }

        _abandoned.Add((id, ttl, world.Now + ttl));
    }

    private async Task RenewAsync(SimMember member, LeaseId id, TimeSpan after)
    {
        await world.Load.Delay(after);
        var askedAt = world.Now;
        var renewed = await world.Load.Call(member, node => node.LeaseRenewAsync(id, SimUsers.Root));
        world.Check(renewed is { IsSuccess: true, Result.RemainingSeconds: > 0 }, $"lease {id} could not be renewed");
        world.Leases.Renewed(id, askedAt, isGrant: false);
    }

    private enum Habit
    {
        Punctual,
        LateOnce,
        Dead,
    }
}
