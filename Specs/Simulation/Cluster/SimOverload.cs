using ActorEtcd.Raft;

namespace ActorEtcd.Specs.Simulation.Cluster;

/// <summary>
/// Clients write more than a stage of some members can take. <see cref="SimMemory"/> checks what the members hold, and
/// the scripts here check that the cluster keeps its leader and its pace, and that killed members start again.
/// </summary>
internal sealed partial class SimOverload(SimWorld world, SimOverloadPlan plan)
{
    /// <summary>Long enough to write several times what a plan allows.</summary>
    private static readonly TimeSpan FaultTime = TimeSpan.FromSeconds(20);

    /// <summary>For timeouts, retries and an election.</summary>
    private static readonly TimeSpan Allowance = TimeSpan.FromSeconds(15);

    /// <summary>Several times what a put takes in a healthy cluster.</summary>
    private static readonly TimeSpan UnhinderedPut = TimeSpan.FromMilliseconds(200);

    private readonly SimWriters _writers = new(world, plan);

    private SimMember[] Group => [.. world.Members.Where(static member => member.IsInGroup)];

    private SimMember? Leader =>
        Group.Where(static member => member is { IsServing: true, Raft.Role: RaftRole.Leader })
            .MaxBy(static member => member.Raft!.Term);

    private long Term => world.Members.Max(static member => member.Raft?.Term ?? 0);

    private double SlowBytesPerSecond => plan.BytesPerSecond / (double)plan.Slowness;

    public void Run()
    {
        world.IsHealed = true;
        if (!Await(Allowance, IsServing, "the cluster does not start"))
        {
            return;
        }

        _writers.Start();
        Wait(SecondsUpTo(3));
        Action<SimMember> script = plan.Case switch
        {
            SimOverloadCase.SlowQuorum => SlowQuorum,
            SimOverloadCase.SlowFollower => SlowFollower,
            SimOverloadCase.SlowLeader => SlowLeader,
            SimOverloadCase.LongWal => _ => LongWal(),
            SimOverloadCase.NewLeader => NewLeader,
            SimOverloadCase.FullDisk => _ => FullDisk(),
            SimOverloadCase.Replacement => Replacement,
            SimOverloadCase.LaggingVoter => LaggingVoter,
            SimOverloadCase.LaggingLeader => LaggingLeader,
            _ => LargeEntry,
        };
        if (Await(Allowance, IsServing, "a healthy cluster loses its leader"))
        {
            script(Leader!);
        }

        _writers.Stop();
    }

    /// <summary>With all members alike, a move of the leadership gains nothing, and the stage sets the pace.</summary>
    private void SlowQuorum(SimMember leader)
    {
        long term = Term;
        Afflict(plan.Stage, plan.Ailment, Group);

        // The later stages let one window pass at full speed. The WAL does not, but one write can take half the time.
        TimeSpan measured = plan.Stage == SimStageName.Wal ? FaultTime : FaultTime / 2;
        WaitUnderOneLeader(FaultTime - measured);
        long revision = world.History.Revision;
        WaitUnderOneLeader(measured);

        // This includes puts that have timed out: a slow stage may need longer for a window than a request waits.
        long written = world.History.ValueBytesAfter(revision);
        long possible = (long)(SlowBytesPerSecond * measured.TotalSeconds);
        Expect(
            plan.Ailment != SimAilment.Slow || written >= possible / 3,
            $"pace: {written} bytes were written while the slow stage could take {possible}");
        KillAndStart(Group);

        // A compaction can free some full disks and not others. Those members are then no longer alike.
        void WaitUnderOneLeader(TimeSpan time)
        {
            for (TimeSpan end = world.Now + time; world.RunUntil(end, () => Term != term) && Term != term; term = Term)
            {
                SimMember successor = Group.First(member => member.Raft?.Term == Term);
                bool isBetter = plan is { Stage: SimStageName.Data, Ailment: SimAilment.Full }
                    && successor.Raft!.Checkpoint?.Index > (leader.Raft!.Checkpoint?.Index ?? 0);
                Expect(isBetter, $"election: term {term} became {Term}, but no member is better than {leader.Name}");
                leader = successor;
            }
        }
    }

    private void SlowFollower(SimMember leader)
    {
        SimMember sick = _writers.Avoided = AnyFollowerOf(leader);
        var (term, since) = (Term, world.Now);
        Afflict(plan.Stage, plan.Ailment, sick);
        Wait(FaultTime);
        KillAndStart([sick]);
        Expect(Term == term, $"election: term {term} became {Term} because of a slow follower");
        ExpectUnhindered(since, "one slow follower");
    }

    /// <summary>The leader may hand over, but only once.</summary>
    private void SlowLeader(SimMember leader)
    {
        var (term, since) = (Term, world.Now);
        _writers.Avoided = leader;
        Afflict(plan.Stage, plan.Ailment, leader);
        Wait(FaultTime + TimeSpan.FromSeconds(3));
        Expect(Term <= term + 1, $"election: term {term} became {Term} because of a slow leader");
        ExpectUnhindered(since + FaultTime, "a member that was the leader when it got slow");
    }

    /// <summary>A larger heap leaves a WAL that exceeds the plan of the next start, as release 0.7.0 does.</summary>
    private void LongWal()
    {
        const int Larger = 8;
        SimMember[] group = Group;
        foreach (SimMember member in group)
        {
            Kill(member);
            member.HeapBytes *= Larger;
            Start(member);
            member.HeapBytes /= Larger;
        }

        Await(Allowance, IsServing, "the members do not start with a larger heap");
        Afflict(SimStageName.Data, SimAilment.Hung, group);
        Wait(FaultTime);
        KillAndStart(group);
    }

    /// <summary>Kills the members under load, and again during their start, while their stage stays slow.</summary>
    private void KillAndStart(SimMember[] members)
    {
        Wait(SecondsUpTo(1));
        Array.ForEach(members, Kill);
        Array.ForEach(members, static member => member.HealStages());
        Afflict(plan.Stage, SimAilment.Slow, members);
        Array.ForEach(members, Start);
        Wait(SecondsUpTo(Math.Pow(4, world.Random.Next(-3, 2))));
        Array.ForEach(members, Kill);
        Array.ForEach(members, Start);

        // Writes that go on would leave a slow member ever further behind.
        long wal = members.Max(static member => member.Disk.Files.BytesIn(SimDisk.WalPath));
        TimeSpan within = Allowance + TimeSpan.FromSeconds(3 * wal / SlowBytesPerSecond);
        if (members.Length > 1)
        {
            _writers.Stop();
        }

        Await(within, () => members.All(static member => member.Node is not null), "a killed member does not start");
        Wait(SecondsUpTo(3));
    }

    private void Afflict(SimStageName stage, SimAilment ailment, params SimMember[] members)
    {
        foreach (SimMember member in members)
        {
            world.Trace($"{stage} of {member.Number + 1} is {ailment}");
            world.Count(SimFault.StageSlowed);
            if (ailment == SimAilment.Full && stage == SimStageName.Data)
            {
                member.Disk.Capacity -= member.Disk.FreeBytes;
                continue;
            }

            member.StageOf(stage).BytesPerSecond = ailment == SimAilment.Slow ? SlowBytesPerSecond : 0;

            // The real writer blocks its thread until there is space, and reports it like this.
            member.NodeSettings.Apply.Space.IsLogFull |= ailment == SimAilment.Full && stage == SimStageName.Wal;
        }
    }

    private bool IsServing() => Leader is not null && Group.All(static member => member.IsServing);

    private SimMember AnyFollowerOf(SimMember leader) =>
        Group.Where(member => member != leader).ElementAt(world.Random.Next(Group.Length - 1));

    private static void Kill(SimMember member)
    {
        member.IsInGroup = false;
        if (member.IsUp)
        {
            member.CrashNow();
        }
    }

    private static void Start(SimMember member)
    {
        member.IsInGroup = true;
        member.Start();
    }

    private TimeSpan SecondsUpTo(double seconds) => TimeSpan.FromSeconds(seconds * world.Random.NextDouble());

    private void Wait(TimeSpan time) => world.RunUntil(world.Now + time);

    private bool Await(TimeSpan within, Func<bool> condition, string otherwise)
    {
        bool isReached = world.RunUntil(world.Now + within, condition);
        Expect(isReached, $"progress: {otherwise} within {within.TotalSeconds:F0} s");
        return isReached;
    }

    private void ExpectUnhindered(TimeSpan since, string by)
    {
        string? hindered = _writers.FirstHinderedSince(since, UnhinderedPut);
        Expect(hindered is null, $"pace: {by} slows the quorum: {hindered}");
        Expect(_writers.BytesWrittenSince(since) > 0, $"pace: {by} stops the quorum");
    }

    private void Expect(bool condition, string message) =>
        world.Check(condition || world.IsOver, $"{message} ({plan.Case}, {plan.Stage} {plan.Ailment})");
}
