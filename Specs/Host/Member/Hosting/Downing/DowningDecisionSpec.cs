using ActorEtcd.Host.Member.Hosting.Downing;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Hosting.Downing;

/// <summary>Instances are numbers, and the first ones are voters. A set of them, or of links, is a bit mask.</summary>
public sealed class DowningDecisionSpec
{
    /// <param name="absent">Voters that are down, and no longer in the Akka cluster.</param>
    /// <remarks>The leader is the oldest or the youngest voter. Another gives the same links under other names.</remarks>
    [Theory]
    [Trait("Category", "Extended")]
    [InlineData(3, 3, 0)]
    [InlineData(3, 2, 0)]
    [InlineData(3, 2, 1)]
    [InlineData(3, 1, 0)]
    [InlineData(5, 5, 0)]
    [InlineData(5, 4, 1)]
    [InlineData(5, 3, 0)]
    [InlineData(5, 3, 2)]
    [InlineData(5, 1, 0)]
    public void Decision_for_every_set_of_broken_links_keeps_the_quorum_and_downs_no_voter_needlessly(
        int size, int voters, int absent)
    {
        var networks = (
            from broken in Enumerable.Range(0, 1 << (size * (size - 1) / 2))
            from isStoreHit in new[] { true, false }
            from leader in new[] { 0, voters - 1 }.Distinct()
            let network = new Network(size, voters, absent, broken, isStoreHit ? broken : 0, leader)
            where network.CanLead(leader, network.All)
            select network).ToList();

        Assert.NotEmpty(networks);
        Assert.All(networks, static network => Assert.Null(FaultIn(network)));
    }

    [Fact]
    public void One_broken_link_costs_its_younger_end_unless_that_leads_or_the_other_is_a_client()
    {
        const int FirstLink = 1;
        Assert.Equal(["1"], new Network(3, 3, 0, FirstLink, FirstLink, Leader: 2).Decide());
        Assert.Equal(["0"], new Network(3, 3, 0, FirstLink, StoreBroken: 0, Leader: 1).Decide());
        Assert.Equal(["client"], VictimsOf([1, 2, 3], Instance("client", 0, ["a"]), Instance("a", 1, [], 2, 3)));
    }

    [Theory]
    [InlineData(3, 3)]
    [InlineData(5, 3)]
    [InlineData(4, 4)]
    public void Decision_beside_a_voter_that_is_leaving_downs_no_voter_that_the_rest_need(int size, int voters)
    {
        var networks = (
            from broken in Enumerable.Range(0, 1 << (size * (size - 1) / 2))
            from leaving in Enumerable.Range(0, voters)
            select new Network(size, voters, Absent: 0, broken, StoreBroken: 0, Leader: 0, leaving)).ToList();

        Assert.Contains(networks, static network => network.Decide() is [_, ..]);
        Assert.All(networks, static network => Assert.True(
            network.Decide() is not { } victims
            || network.HasQuorum(
                [.. network.All.Where(one => one != network.Leaving && !victims.Contains($"{one}"))])));
    }

    [Fact]
    public void Ends_that_report_too_late_are_not_both_downed() => Assert.Null(VictimsOf(
        [1, 2, 3], Silent("a", 1), Silent("b", 2), Instance("c", 3, [], 1, 2)));

    [Fact]
    public void Voter_outside_the_akka_cluster_counts_only_while_it_is_reached()
    {
        Assert.Equal(["b"], VictimsOf([1, 2, 3], Instance("a", 1, ["b"], 2, 3), Instance("b", 2, ["a"], 1, 3)));
        Assert.Null(VictimsOf([1, 2, 3], Instance("a", 1, ["b"], 2), Instance("b", 2, ["a"], 1)));
        Assert.Equal(["a"], VictimsOf([1, 2, 3], Silent("a", 1), Instance("client", 0, ["a"])));
    }

    [Fact]
    public void Voter_is_kept_if_the_quorum_needs_its_links_in_the_store() => Assert.Equal(["a"], VictimsOf(
        [1, 2, 3], Instance("a", 1, ["b"], 2), Instance("b", 2, ["a"], 1, 3), Instance("c", 3, [], 2)));

    [Fact]
    public void Pair_loses_a_voter_only_with_an_arbiter()
    {
        var holder = Instance("a", 1, ["b"]);
        Assert.Null(VictimsOf([1, 2], holder, Silent("b", 2)));
        holder = holder with { Report = holder.Report! with { CanContinueAlone = true } };
        Assert.Equal(["b"], VictimsOf([1, 2], holder, Silent("b", 2)));
    }

    [Fact]
    public void Crashed_voter_of_a_pair_is_downed_if_its_peer_is_outside_the_akka_cluster()
        => Assert.Equal(["b"], VictimsOf([1, 2], Instance("client", 0, ["b"]), Silent("b", 2)));

    [Fact]
    public void Report_survives_its_text_and_lines_of_a_later_release()
    {
        var report = new InstanceReport(["[::1]:1#-7"]) { Peers = [new(ulong.MaxValue)], CanContinueAlone = true };
        var read = InstanceReport.Parse($"{report.ToText()}\nzone b");
        Assert.Equal(
            ("[::1]:1#-7", ulong.MaxValue, false, true),
            (read.Unreachable.Single(), read.Peers.Single().Value, read.IsLeader, read.CanContinueAlone));
    }

    // An instance that does not reach the store stops by itself, so it never counts as a survivor.
    private static string? FaultIn(Network network)
    {
        var responding = network.All.Where(network.ReachesStore).ToArray();
        var choices = Enumerable.Range(0, 1 << responding.Length)
            .Select(mask => responding.Where((_, index) => (mask >> index & 1) == 1).ToArray())
            .Where(kept => network.IsConnected(kept) && network.HasQuorum(kept)).ToList();
        if (network.Decide() is not { } victims)
        {
            return choices.Count == 0 ? null : "no decision, although one is possible";
        }

        var survivors = responding.Where(one => !victims.Contains($"{one}")).ToArray();
        var leftOver = network.All.Where(one => !victims.Contains($"{one}")).ToArray();
        return !network.HasQuorum(survivors) ? "the quorum is lost"
            : !network.IsConnected(leftOver) ? "a broken link remains"
            : choices.Max(network.VotersIn) > network.VotersIn(survivors) ? "a voter is downed needlessly"
            : responding.Except(survivors).Any(one => network.IsConnected([.. survivors, one])) ? "one more could stay"
            : null;
    }

    private static DowningCandidate Instance(string name, ulong id, string[] unreachable, params ulong[] peers)
        => new(name, new(id), IsUnreachable: false, new([.. unreachable]) { Peers = [.. peers.Select(IdOf)] });

    private static DowningCandidate Silent(string name, ulong id) => new(name, new(id), IsUnreachable: true, null);

    private static MemberId IdOf(ulong id) => new(id);

    private static List<string>? VictimsOf(ulong[] voters, params DowningCandidate[] instances)
        => DowningDecision.VictimsOf(instances, voters.Select(IdOf).ToHashSet())?.ConvertAll(static one => one.Name);

    private sealed record Network(
        int Size, int Voters, int Absent, int Broken, int StoreBroken, int Leader, int? Leaving = null)
    {
        public int[] All => [.. Enumerable.Range(0, Size)];

        public int VotersIn(int[] group) => group.Count(one => one < Voters);

        public bool IsConnected(int[] group) => group.All(one => group.All(other => IsIntact(Broken, one, other)));

        public bool CanLead(int leader, int[] group) => leader < Voters
            && group.Count(one => one < Voters && IsIntact(StoreBroken, leader, one)) > (Voters + Absent) / 2;

        public bool HasQuorum(int[] group) => group.Any(leader => CanLead(leader, group));

        public bool ReachesStore(int one) => one < Voters
            ? IsIntact(StoreBroken, one, Leader)
            : Enumerable.Range(0, Voters).Any(voter => ReachesStore(voter) && IsIntact(StoreBroken, one, voter));

        public List<string>? Decide() => VictimsOf(
            [.. Enumerable.Range(1, Voters + Absent).Select(static id => (ulong)id)], [.. All.Select(CandidateOf)]);

        private static bool IsIntact(int broken, int one, int other)
        {
            var (low, high) = (Math.Min(one, other), Math.Max(one, other));
            return low == high || (broken >> ((high * (high - 1) / 2) + low) & 1) == 0;
        }

        private DowningCandidate CandidateOf(int one)
        {
            string[] cut = [.. All.Where(other => !IsIntact(Broken, one, other)).Select(static other => $"{other}")];
            var peers = All.Where(other => other != one && other < Voters && IsIntact(StoreBroken, one, other));
            var report = new InstanceReport([.. cut])
            {
                Peers = one < Voters ? [.. peers.Select(static peer => IdOf((ulong)peer + 1))] : [],
                IsLeader = one == Leader,
            };
            var id = one < Voters ? IdOf((ulong)one + 1) : MemberId.None;
            return new DowningCandidate($"{one}", id, cut.Length > 0, ReachesStore(one) ? report : null)
            {
                IsLeaving = one == Leaving,
            };
        }
    }
}
