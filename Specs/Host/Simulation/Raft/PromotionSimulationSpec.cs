using ActorEtcd.Host.Member.Runtime;
using ActorEtcd.Host.Member.Transport;
using ActorEtcd.Log;
using ActorEtcd.Members;
using ActorEtcd.Raft;
using ActorEtcd.Specs.Actors.Simulation.Raft;
using Xunit;

namespace ActorEtcd.Specs.Host.Simulation.Raft;

/// <summary>
/// Runs a cluster with lasting faults twice, with and without automatic promotion, and then crashes one more member.
/// If it serves without the promotion, it must serve with it.
/// </summary>
[Trait("Category", "Extended")]
public sealed class PromotionSimulationSpec
{
    private delegate bool Rule(MemberTable table, MemberReadiness[] reports);

    [Fact]
    public void Promotion_under_any_faults_makes_no_further_failure_fatal()
    {
        var promotions = RaftSimSeeds.All.Count(static seed => Compare(seed, static (table, reports) =>
            ClusterReadiness.Of(table, reports).ObstacleToPromoting(new MemberId(reports[^1].Id)) is null));
        Assert.True(promotions >= RaftSimSeeds.All.Count() / 10, $"only {promotions} learners were promoted");
    }

    [Fact]
    public void Promotion_on_the_learners_own_report_is_found_harmful()
    {
        var found = Assert.Throws<RaftSimFailedException>(static () =>
            Enumerable.Range(1, 200).Count(static seed => Compare(seed, static (_, all) => all[^1].IsReady)));
        Assert.StartsWith("the promotion", found.Message, StringComparison.Ordinal);
    }

    /// <returns>Whether the learner was promoted.</returns>
    private static bool Compare(int seed, Rule promotes)
    {
        var surveyed = WithFaults(seed);
        var learner = surveyed.Members[^1].Id;
        var members = surveyed.Members
            .Select(each => new ActorEtcd.Members.Member(each.Id, "", [], [], each.Id == learner));
        if (!promotes(MemberTable.Of(1, members), [.. surveyed.Members.Select(member => ReportOf(surveyed, member))]))
        {
            return false;
        }

        for (var victim = 0; victim < surveyed.Members.Count; victim++)
        {
            var world = WithFaults(seed);
            Change(world, ConfigurationChangeKind.AddVoter);
            world.Check(world.Changes.Group.IsVoter(learner), "the learner is no voter");
            var isHarmless = Survives(world, victim) || !Survives(WithFaults(seed), victim);
            world.Check(isHarmless, $"the promotion makes the loss of member {victim + 1} fatal");
        }

        return true;
    }

    private static RaftSimWorld WithFaults(int seed)
    {
        var world = new RaftSimWorld(new() { Seed = seed, Members = 2 + (seed % 4), Spares = 1, HasProbes = true });
        world.StartAll();
        world.RunFor(TimeSpan.FromSeconds(8));
        Change(world, ConfigurationChangeKind.AddLearner);
        for (var faults = world.Random.Next(4); faults > 0; faults--)
        {
            var (one, other) = (world.Random.Next(world.Members.Count), world.Random.Next(world.Members.Count));
            world.Trace(one == other ? $"crash {one + 1}" : $"cut {one + 1} from {other + 1}");
            world.Cuts.UnionWith([(one, other), (other, one)]);
            if (one == other)
            {
                world.Members[one].Crash();
            }
        }

        world.RunFor(TimeSpan.FromSeconds(10));
        return world;
    }

    private static void Change(RaftSimWorld world, ConfigurationChangeKind kind)
    {
        LeaderOf(world)!.Reconfigure(new(kind, world.Members[^1].Id, Bytes.Empty));
        world.RunFor(TimeSpan.FromSeconds(3));
    }

    /// <summary>As a member makes it, from a linearizable read and its probes.</summary>
    private static MemberReadiness ReportOf(RaftSimWorld world, RaftSimMember member)
    {
        var reads = member.ReadsCompleted;
        member.Read();
        world.RunFor(TimeSpan.FromSeconds(1));
        var peers = member.Group.Members.Where(peer => member.State?.Health.Links.IsUp(peer, world.Now) == true);
        var problem = member.ReadsCompleted > reads ? "" : "has no leader";
        return new(member.Id.Value, problem, [.. peers.Select(static peer => peer.Value)]);
    }

    private static bool Survives(RaftSimWorld world, int victim)
    {
        world.Members[victim].Crash();
        world.RunFor(TimeSpan.FromSeconds(15));
        LeaderOf(world)?.Propose(1);
        world.RunFor(TimeSpan.FromSeconds(1));
        return world.Invariants.IsApplied(1);
    }

    private static RaftSimMember? LeaderOf(RaftSimWorld world) =>
        world.Members.FirstOrDefault(static member => member.State?.Role == RaftRole.Leader);
}
