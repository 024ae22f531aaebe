using ActorEtcd.Raft;
using ActorEtcd.Raft.Health;

namespace ActorEtcd.Specs.Actors.Simulation.Raft;

/// <summary>
/// Three or five members under steady writes, with only the faults that a spec injects. Its checks know those faults, and use nothing
/// that the members report. Members are numbered from 0.
/// </summary>
internal sealed class RaftSimGrayCluster
{
    private static readonly TimeSpan WriteInterval = TimeSpan.FromMilliseconds(50);

    private long _payload;

    public RaftSimGrayCluster(int seed, RaftSimBug bug = RaftSimBug.None, int? preferred = null, bool preVote = true)
    {
        World = new RaftSimWorld(new RaftSimSettings
        {
            Seed = seed,
            Members = seed % 2 == 0 ? 5 : 3,
            DelayMax = TimeSpan.FromMilliseconds(5),
            HasProbes = true,
            Preferred = preferred,
            PreVote = preVote,
            Bug = bug,
        });
        World.StartAll();
        Run(seconds: 13 + World.Random.NextDouble());
    }

    public RaftSimWorld World { get; }

    public int[] All => [.. Enumerable.Range(0, World.Members.Count)];

    public int Leader => All.Where(member => this[member].State?.Role == RaftRole.Leader).OrderBy(member => this[member].State!.Term).LastOrDefault(-1);

    /// <summary>In random order.</summary>
    public int[] Followers => [.. All.Except([Leader]).OrderBy(_ => World.Random.Next())];

    public int Elections => World.Invariants.Elections;

    public RaftSimMember this[int member] => World.Members[member];

    public Outage OutageOf(int member) => this[member].State!.Health.Outage.Current;

    public void Run(double seconds, Action? check = null)
    {
        for (var end = World.Now + TimeSpan.FromSeconds(seconds); World.Now < end;)
        {
            this[World.Random.Next(World.Members.Count)].Propose(++_payload);
            World.RunFor(WriteInterval);
            check?.Invoke();
        }
    }

    /// <summary>Cuts the member's links to the peers in one direction, the other, or both.</summary>
    public void Cut(int member, params int[] peers)
    {
        var directions = World.Random.Next(3);
        World.Trace($"cut {member} from {string.Join(' ', peers)}, directions {directions}");
        foreach (var peer in peers.Except([member]))
        {
            World.Cuts.Add(directions == 0 ? (peer, member) : (member, peer));
            World.Cuts.Add(directions == 1 ? (member, peer) : (peer, member));
        }
    }

    public void Slow(int member, int milliseconds)
    {
        World.Trace($"disk of {member} takes {milliseconds} ms");
        this[member].Disk.Slowness = TimeSpan.FromMilliseconds(milliseconds);
    }

    public void Heal()
    {
        World.Trace("heal");
        World.Cuts.Clear();
        foreach (var member in World.Members)
        {
            (member.Disk.Slowness, member.Disk.IsHung) = (TimeSpan.Zero, false);
        }
    }

    public void CheckBestLeads() => World.Check(Leader >= 0 && RankOf(Leader) == All.Min(RankOf), $"leader {Leader} is not a best member");

    public void CheckLeaderStays(double seconds)
    {
        var (leader, elections) = (Leader, Elections);
        Run(seconds);
        World.Check((Leader, Elections) == (leader, elections), $"leader {leader} did not stay");
    }

    /// <summary>Within a second, each member completes a read and applies a write of its own.</summary>
    public void CheckServe(params int[] members)
    {
        foreach (var member in members)
        {
            var (reads, payload) = (this[member].ReadsCompleted, ++_payload);
            this[member].Propose(payload);
            this[member].Read();
            World.RunFor(TimeSpan.FromSeconds(1));
            World.Check(
                World.Invariants.IsApplied(payload) && this[member].Applied == World.Invariants.CommitMax && this[member].ReadsCompleted > reads
                && OutageOf(member) == Outage.None,
                $"member {member} does not serve");
        }
    }

    public bool AreLinked(int one, int other) =>
        !World.Cuts.Contains((one, other)) && !World.Cuts.Contains((other, one));

    /// <summary>In seconds; infinite if the member is down or its disk hangs.</summary>
    public double FlushOf(int member) => this[member] is { IsUp: true, Disk: { IsHung: false } disk }
        ? disk.Slowness.TotalSeconds
        : double.PositiveInfinity;

    /// <summary>The flush time of the fastest quorum that this member reaches.</summary>
    public double QuorumFlushOf(int member) => All
        .Select(peer => AreLinked(member, peer) ? FlushOf(peer) : double.PositiveInfinity)
        .Order().ElementAt(All.Length / 2);

    private (int Unreached, bool IsSick, bool IsOrdinary) RankOf(int member) => (
        All.Count(peer => !AreLinked(member, peer)),
        this[member].Disk.IsHung || this[member].Disk.Slowness > TimeSpan.Zero,
        member != World.Settings.Preferred);
}
