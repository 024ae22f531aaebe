using ActorEtcd.Raft;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Actors.Simulation.Raft;

/// <summary>
/// Elections end, and automatic transfers do no harm, under combined faults that last. The checks know the faults and
/// measure the service, in seconds; they use nothing that the members report.
/// </summary>
[Trait("Category", "Extended")]
public sealed class AvailabilitySimulationSpec
{
    private static readonly int[] FlushMilliseconds = [0, 0, 150, 400, 700, 1050, 2200, 5000];
    private static readonly int[] LatencyMilliseconds = [200, 450, 700, 1500];

    [Theory]
    [InlineData(true, false)]
    [InlineData(true, true)]
    [InlineData(false, false)]
    [InlineData(false, true)]
    public void Election_at_any_disk_and_network_speed_ends(bool preVote, bool isNetworkSlow)
    {
        foreach (var seed in SpecEnvironment.Seeds(SpecEnvironment.Length(brief: 20, full: 300)))
        {
            Elect(seed, preVote, isNetworkSlow);
        }
    }

    [Fact]
    public void Transfer_under_any_faults_leaves_the_cluster_as_available_as_its_leader_would_have()
    {
        var runs = SpecEnvironment.Seeds(SpecEnvironment.Length(brief: 50, full: 1500)).Select(Suffer).ToArray();
        if (runs.Length > 1)
        {
            Assert.Contains(runs, static run => run.HasMoved);
            Assert.InRange(runs.Count(static run => run.IsExempt), 0, runs.Length / 6);
        }
    }

    [Fact]
    public void Leader_with_a_hung_disk_moves_to_a_quorum_that_it_reaches_only_in_part()
    {
        var cluster = new RaftSimGrayCluster(seed: 1);
        var followers = cluster.Followers;
        cluster[cluster.Leader].Disk.IsHung = true;
        cluster.Cut(cluster.Leader, followers[0]);
        cluster.Run(seconds: 8);
        cluster.CheckServe(followers);
    }

    [Fact]
    public void Leader_that_stops_passes_over_a_better_connected_member_whose_election_would_be_slow()
    {
        var cluster = new RaftSimGrayCluster(seed: 2);
        var (leader, followers) = (cluster.Leader, cluster.Followers);
        cluster.Slow(followers[0], 600);
        cluster.Slow(followers[1], 150);
        cluster.Cut(followers[3], followers[1], followers[2]);
        cluster.CheckLeaderStays(seconds: 5);
        cluster.World.RunFor(TimeSpan.FromSeconds(3));
        cluster[leader].Transfer(MemberId.None);
        cluster.Run(seconds: 0.5);
        Assert.Equal(followers[2], cluster.Leader);
    }

    private static void Elect(int seed, bool preVote, bool isNetworkSlow)
    {
        var cluster = new RaftSimGrayCluster(seed, preVote: preVote);
        var (world, random, leader) = (cluster.World, cluster.World.Random, cluster[cluster.Leader]);
        int? shared = random.Next(2) == 0 ? Pick(random, FlushMilliseconds) : null;
        Array.ForEach(cluster.All, member => cluster.Slow(member, shared ?? Pick(random, FlushMilliseconds)));
        world.Latency = TimeSpan.FromMilliseconds(isNetworkSlow ? Pick(random, LatencyMilliseconds) : 0);
        world.Trace($"messages take {world.Latency}");
        cluster.Run(seconds: 0.2);
        var term = leader.State!.Term;
        leader.Crash();
        if (random.Next(2) == 0)
        {
            Array.ForEach(cluster.All, member => cluster[member].Step((s, fx) => RaftCore.PeerDown(s, leader.Id, fx)));
        }

        // An election timeout and the time of one write. Split votes are a matter of chance, hence the wide limits.
        var flush = cluster.All.Select(cluster.FlushOf).Where(double.IsFinite).Max();
        var round = 1 + flush + (2 * world.Latency.TotalSeconds);
        var rounds = preVote && !isNetworkSlow ? 8 : 50;
        var start = world.Now;
        while (!cluster.All.Any(member => cluster[member].State?.Log is { } log && log.TermAt(log.CommitIndex) > term))
        {
            world.Check((world.Now - start).TotalSeconds < rounds * round, "the election does not end");
            cluster.Run(seconds: 0.1);
        }

        // A rival may still be writing its vote, and a winner with a slow disk may transfer.
        var elections = cluster.Elections;
        cluster.Run(seconds: 10 * round);
        world.Check(cluster.Elections <= elections + 3, "the winners do not stay");
    }

    private static (bool HasMoved, bool IsExempt) Suffer(int seed)
    {
        var cluster = new RaftSimGrayCluster(seed, preferred: seed % 3 == 0 ? 0 : null);
        var (world, leader) = (cluster.World, cluster.Leader);
        InjectFaults(cluster);
        var flush = cluster.QuorumFlushOf(leader);

        // A leader without a quick quorum tries the voters behind its broken links, whose disks it cannot know.
        var isExempt = flush >= 0.5 && cluster.All.Any(
            member => cluster[member].IsUp && !cluster.AreLinked(leader, member) && cluster.FlushOf(member) > 0);

        // Leaving a stalled disk for a much faster quorum is worth an election at the pace of that quorum.
        var stall = cluster.FlushOf(leader) >= 1 ? cluster.FlushOf(leader) : 0;
        var faster = cluster.All.Select(cluster.FlushOf).Where(other => 4 * other < stall);
        var pause = 1.5 + (4 * faster.DefaultIfEmpty().Max());
        var (ledAt, committedAt, committed) = (world.Now, world.Now, world.Invariants.CommitMax);
        cluster.Run(seconds: 25, () =>
        {
            ledAt = cluster.Leader >= 0 ? world.Now : ledAt;
            committedAt = world.Invariants.CommitMax > committed ? world.Now : committedAt;
            committed = world.Invariants.CommitMax;
            world.Check(isExempt || (world.Now - ledAt).TotalSeconds < pause, "a transfer has left no leader");

            // The simulator's small limit on unwritten bytes ties a leader that stays to its own disk.
            var write = cluster.Leader == leader ? Math.Max(flush, stall) : flush;
            var gap = (world.Now - committedAt).TotalSeconds;
            world.Check(isExempt || gap < pause + (3 * write), "writes have stopped");
        });
        var isAsFast = cluster.Leader < 0 || cluster.QuorumFlushOf(cluster.Leader) <= Math.Max(flush, 0.5);
        world.Check(isExempt || isAsFast, "the successor has a slower quorum");
        return (cluster.Leader != leader, isExempt);
    }

    /// <summary>Any faults after which the leader still hears a quorum, so that it could stay.</summary>
    private static void InjectFaults(RaftSimGrayCluster cluster)
    {
        var (random, leader, followers) = (cluster.World.Random, cluster.Leader, cluster.Followers);
        foreach (var member in cluster.All.Where(member => member == leader || random.Next(3) == 0))
        {
            cluster.Slow(member, Pick(random, FlushMilliseconds));
            cluster[member].Disk.IsHung = random.Next(5) == 0;
            cluster.World.Trace($"disk of {member} hangs: {cluster[member].Disk.IsHung}");
        }

        foreach (var member in followers[..(followers.Length / 2)])
        {
            switch (random.Next(3))
            {
                case 0: cluster[member].Crash(); break;
                case 1: cluster.Cut(leader, member); break;
                default: break;
            }
        }

        for (var cuts = random.Next(followers.Length); cuts > 0; cuts--)
        {
            cluster.Cut(Pick(random, followers), Pick(random, followers));
        }
    }

    private static int Pick(Random random, int[] values) => values[random.Next(values.Length)];
}
