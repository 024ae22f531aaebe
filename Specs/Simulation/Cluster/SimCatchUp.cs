using ActorEtcd.Lease;
using ActorEtcd.Messages;
using ActorEtcd.Raft;
using static ActorEtcd.Specs.Simulation.Cluster.SimCatchUpPlan;

namespace ActorEtcd.Specs.Simulation.Cluster;

/// <summary>
/// The liveness mode. A quorum is healthy and clients never stop writing, while one follower falls behind, may stay
/// sick for a minute, and then has to catch up over a link that the writes half fill.
/// </summary>
internal sealed class SimCatchUp(SimWorld world, SimCatchUpPlan plan)
{
    /// <summary>
    /// How many times the least possible time a member may take. Cleaning makes it fetch some records twice.
    /// </summary>
    private const int SlownessMax = 3;

    private const long LeaseSeconds = 3600;

    private static readonly TimeSpan FaultTime = TimeSpan.FromSeconds(60);

    /// <summary>For a timeout and the last checkpoint interval.</summary>
    private static readonly TimeSpan Allowance = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan LagMax = TimeSpan.FromSeconds(1);

    private SimMember _sick = null!;
    private bool _isWriting = true;
    private int _puts;
    private int _acknowledged;

    private SimMember? Leader =>
        world.Members.FirstOrDefault(static member => member is { IsServing: true, Raft.Role: RaftRole.Leader });

    private SimMember Healthy =>
        Leader is { } leader && leader != _sick ? leader : world.Members.First(member => member != _sick);

    public void Run()
    {
        world.IsHealed = true;
        world.RunUntil(Allowance, () => Leader is not null && world.Members.All(static member => member.IsServing));
        _sick = world.Members.First(member => member != Leader);
        Fill();
        Write();
        Wait(plan.Retention);

        var containment = new SimContainment(world, plan, _sick);
        containment.Start();
        StopSick();
        Wait(TimeSpan.FromSeconds(world.Random.Next(8, 14)));
        Suffer(containment);
        world.Network.Limit(_sick, LinkBytesPerSecond);
        StartSick();
        Interrupt();
        ProveProgress();
        containment.Stop();

        _isWriting = false;
        Expect(
            _acknowledged >= _puts - (2 * PutsPerSecond),
            $"containment: only {_acknowledged} of {_puts} puts succeeded");
    }

    private void Wait(TimeSpan time) => world.RunUntil(world.Now + time);

    private void Expect(bool condition, string message) => world.Check(condition || world.IsOver, message);

    private void Fill()
    {
        var grant = new LeaseGrantRequest(LeaseId.None, LeaseSeconds);
        Task[] calls =
        [
            .. Enumerable.Range(0, plan.Leases)
                .Select(_ => world.Load.Call(Healthy, node => node.LeaseGrantAsync(grant, SimUsers.Root))),
            .. Enumerable.Range(0, plan.ColdKeys).Select(key => PutAsync($"cold/{key}")),
        ];
        world.RunUntil(world.Now + Allowance, () => calls[^1].IsCompleted);
    }

    /// <summary>At a fixed rate, whether or not earlier puts have completed.</summary>
    private void Write()
    {
        if (_isWriting)
        {
            _ = PutAsync($"hot/{world.Random.Next(HotKeys)}");
            world.After(TimeSpan.FromSeconds(1.0 / PutsPerSecond), Write);
        }
    }

    private async Task PutAsync(string key)
    {
        _puts++;
        var put = new PutRequest(Bytes.FromUtf8(key), Bytes.FromUtf8(world.Load.NewValue().PadRight(ValueBytes)));
        SimOutcome<OpResult> outcome = await world.Load.Call(Healthy, node => node.PutAsync(put, SimUsers.Root));
        _acknowledged += outcome.IsSuccess ? 1 : 0;
    }

    private void StopSick()
    {
        _sick.IsInGroup = false;
        if (_sick.IsUp)
        {
            _sick.CrashNow();
        }
    }

    private void StartSick()
    {
        _sick.IsInGroup = true;
        if (!_sick.IsUp)
        {
            _sick.Start();
        }
    }

    private void Partition(TimeSpan duration)
    {
        world.Network.Isolate(_sick);
        Wait(duration);
        world.Network.Heal();
    }

    private TimeSpan SecondsUpTo(double seconds) => TimeSpan.FromSeconds(seconds * world.Random.NextDouble());

    private void Suffer(SimContainment containment)
    {
        world.Trace($"{_sick.Number + 1} suffers {plan.LastingFault}");
        switch (plan.LastingFault)
        {
            case SimLastingFault.FullDisk:
                _sick.Disk.Capacity =
                    _sick.Disk.Files.BytesIn(SimDisk.SegmentsPath) + world.Random.Next(plan.SegmentBytes / 2);
                StartSick();
                containment.CheckTrafficFor(FaultTime);
                _sick.Disk.Capacity = SimDisk.AmpleBytes;
                break;
            case SimLastingFault.StarvedLink:
                world.Network.Limit(_sick, LinkBytesPerSecond / 4);
                StartSick();
                containment.CheckTrafficFor(FaultTime);
                break;
            case SimLastingFault.Flapping:
                world.Network.Limit(_sick, LinkBytesPerSecond);
                Flap(world.Now + FaultTime);
                break;
            default:
                break;
        }
    }

    private void Flap(TimeSpan until)
    {
        while (world.Now < until && !world.IsOver)
        {
            StartSick();
            Wait(SecondsUpTo(5));
            if (world.Random.Next(2) == 0)
            {
                StopSick();
            }

            Partition(SecondsUpTo(8));
        }
    }

    private void Interrupt()
    {
        Wait(SecondsUpTo(plan.Interruption == SimInterruption.None ? 0 : 4));
        world.Trace($"{_sick.Number + 1} is interrupted by {plan.Interruption}");
        switch (plan.Interruption)
        {
            case SimInterruption.Defragmentation:
                foreach (SimMember member in world.Members.Where(static member => member.Node is not null))
                {
                    _ = world.Load.Call(member, static node => node.DefragmentAsync());
                }

                break;
            case SimInterruption.Partition:
                Partition(SecondsUpTo(25));
                break;
            case SimInterruption.Restart:
                StopSick();
                StartSick();
                break;
            case SimInterruption.LeaderChange:
                Healthy.Tell(
                    "raft",
                    new TransferLeadership(world.Members.First(member => member != _sick && member != Healthy).Id));
                break;
            default:
                break;
        }
    }

    /// <summary>Progress: the member catches up in a time that is bounded by the store's size.</summary>
    private void ProveProgress()
    {
        long store =
            Healthy.Disk.Files.BytesIn(SimDisk.SegmentsPath) + (Healthy.Disk.Durable.Manifest?.State.Length ?? 0);
        TimeSpan within = Allowance + (SlownessMax * TimeSpan.FromSeconds(store / (LinkBytesPerSecond / 2.0)));

        // The leader cannot know when a disk has space again.
        within += plan.LastingFault == SimLastingFault.FullDisk ? OfferBackoff.DelayMax : TimeSpan.Zero;
        SimMember follower = world.Members.Last(member => member != _sick && member != Healthy);
        var (since, sentBefore, hasCaughtUp) = (world.Now, world.Network.BytesSentTo(_sick), false);
        while (!hasCaughtUp && world.Now - since < within && !world.IsOver)
        {
            long committed = world.Invariants.CommitMax;
            Wait(LagMax);
            hasCaughtUp = _sick.Node?.AppliedIndex >= committed;
        }

        long sent = world.Network.BytesSentTo(_sick) - sentBefore;
        double load = world.Network.BytesSentTo(follower) / world.Now.TotalSeconds / LinkBytesPerSecond;
        world.Trace($"progress: {world.Now - since} of {within}; store {store}, sent {sent}, load {load:P0}");
        Expect(
            hasCaughtUp,
            $"progress: member {_sick.Number + 1} has applied {_sick.Node?.AppliedIndex} of "
            + $"{world.Invariants.CommitMax} after {within.TotalSeconds:F0} s, although the store has {store} bytes "
            + $"and it was sent {sent}");
    }
}
