using ActorEtcd.Host.Tools.Recovery.Planning;
using ActorEtcd.Log;
using ActorEtcd.Messages;
using Xunit;

namespace ActorEtcd.Specs.Host.Tools.Recovery;

/// <summary>
/// A log is a letter for each entry. The letter is its term, and upper case is another leadership of the same term.
/// Entries after a bar are not known to be committed.
/// </summary>
public sealed class RecoveryPlannerSpec
{
    [Theory]
    [InlineData("aa aaa", "", "m2")]
    [InlineData("aa|aaa aab", "", "m2")]
    [InlineData("aa|aaa", "aab", "t1")]
    [InlineData("aa", "aaabb", "t1")]
    [InlineData("aaab", "aa", "m1")]
    [InlineData("aaa", "aabbbb", "m1")]
    [InlineData("aa|a", "aaa aabbbb", "m1")]
    [InlineData("aab", "aabb aaBBBB", "t1")]
    [InlineData("aaa", "A", "m1")]
    [InlineData("", "aab", "t1")]
    public void Furthest_source_in_the_history_of_the_directories_wins(string members, string timelines, string name)
    {
        var sources = Sources(members, timelines);
        Assert.Equal(name, Plan(sources).Chosen?.Name);
        Assert.Equal(name, Plan([.. Enumerable.Reverse(sources)]).Chosen?.Name);
    }

    [Theory]
    [InlineData("aaa aabb", "", "not proved to have one history")]
    [InlineData("aa|b aaBc", "", "not proved to have one history")]
    [InlineData("aa AAAA", "", "not proved to have one history")]
    [InlineData("aa", "aaa aabb", "forks after the end of m1")]
    [InlineData("aa", "aa aabb", "in a new timeline")]
    [InlineData("aa|a", "aa aabb", "in a new timeline")]
    [InlineData("aa|a aa|a", "aabb", "without a quorum's directories")]
    [InlineData("A", "A aaa", "may be newer")]
    [InlineData("aa|b", "aaa", "may be newer")]
    [InlineData("aa|a", "aabb aaaBB", "may be newer")]
    [InlineData("aa|a", "aabb aaacc", "may be newer")]
    [InlineData("", "aa aabb", "no data directory")]
    public void Source_that_may_be_a_copy_or_newer_needs_a_choice(string members, string timelines, string reason)
        => AssertAsks(reason, Sources(members, timelines));

    [Fact]
    public void Directory_of_a_pair_may_be_outdated_unless_the_other_is_given_too()
    {
        SourceFacts[] pair =
            [.. Sources("aa|a aabb", "").Select(static m => m with { Voters = m.Voters[..2], HasArbiter = true })];
        Assert.Contains("whatever member 2 wrote alone", Plan(pair[0]).Losses[1], StringComparison.Ordinal);
        Assert.Equal("m2", Plan(pair).Chosen?.Name);
        Assert.DoesNotContain("alone", string.Join('\n', Plan(pair).Losses), StringComparison.Ordinal);
    }

    [Fact]
    public void Forced_copy_that_continues_the_survivor_needs_a_choice()
        => AssertAsks("forced copy", Member(1, "aa"), Timeline(1, "aaabb") with { Voters = [new(1)] });

    [Fact]
    public void Timeline_that_began_as_a_copy_needs_a_choice_even_without_the_original()
        => AssertAsks("in a new timeline", Member(1, "aa"), Timeline(2, "aabb") with { Origin = "a copy" });

    [Fact]
    public void Original_is_a_candidate_although_a_copy_has_committed_the_tail_that_it_replaced()
    {
        var plan = Plan(Member(1, "aa|a"), Timeline(1, "aabb"), Timeline(2, "aaaBB") with { Origin = "a rollback" });
        Assert.Null(plan.Chosen);
        Assert.Equal(["m1", "t1", "t2"], plan.Candidates.Select(static source => source.Name));
    }

    [Fact]
    public void Timelines_that_could_each_continue_a_directory_need_a_choice_whatever_they_keep_of_its_tail()
    {
        string[] kept = ["aa", "aaa", "aaab", "aaabb"];
        string[] ends = ["c", "ccc", "C", "dd"];
        string[] logs = [.. kept.SelectMany(start => ends.Select(end => start + end))];
        var rivals = logs.SelectMany(one => logs.Where(other => one[^1] != other[^1]).Select(other => (one, other)));
        Assert.All(rivals, static pair => Assert.Null(Plan(Sources("aa|abb", $"{pair.one} {pair.other}")).Chosen));
    }

    [Fact]
    public void Timeline_that_continues_another_at_its_addresses_without_an_incident_wins()
    {
        var first = Timeline(1, "aa") with { Addresses = ["m1"] };
        var second = Timeline(2, "aabb") with { Addresses = ["m1", "m2"] };
        Assert.Equal("t2", Plan(first, second).Chosen?.Name);
        Assert.Equal("t2", Plan(Member(1, "aa"), first, second).Chosen?.Name);
        AssertAsks("no data directory", first, second with { Addresses = ["staging"] });
        AssertAsks("no data directory", first, second with { Origin = "a rollback" });
        AssertAsks("no data directory", first with { Log = Timeline(1, "aaa").Log }, second);
    }

    [Fact]
    public void Branches_of_a_fork_with_one_nonce_need_a_choice() => AssertAsks(
        "forks",
        Member(1, "aaa"),
        Timeline(1, "aaa") with { ArchiveDirectory = "one" },
        Timeline(2, "aaaaa") with { ArchiveDirectory = "one" });

    [Fact]
    public void Source_without_a_comparable_history_needs_a_choice_unless_it_is_older_than_the_commit()
    {
        var log = Timeline(1, "aaaaaaaaa").Log;
        SourceFacts[] others =
        [
            new("snapshot", SourceKind.Snapshot),
            Timeline(1, "a") with { Log = log with { Terms = null } },
            Member(2, "a") with { Log = log with { ClusterId = 8 }, IsStandby = true },
        ];
        foreach (var other in others)
        {
            AssertAsks("may be newer", Member(1, "aaa|aa"), other with { Revision = 3 });
            var plan = Plan(Member(1, "aaa|aa"), other with { Revision = 2 });
            Assert.Equal("m1", plan.Chosen?.Name);
            Assert.Contains("no history that can be compared", plan.Losses[^1], StringComparison.Ordinal);
        }
    }

    [Fact]
    public void Damage_needs_a_choice_unless_complete_sources_make_up_for_it()
    {
        var holes = Member(1, "aaa") with { Damage = ["holes"] };
        var cutOff = holes with { HasLostEnd = true };
        AssertAsks("goes furthest, but is damaged", holes, Member(2, "aa"));
        AssertAsks("may have had later writes", cutOff, Member(2, "aaa"));
        Assert.Equal("m2", Plan(holes, Member(2, "aaa")).Chosen?.Name);
        Assert.Equal("m2", Plan(cutOff, Member(2, "aaa"), Member(3, "aa")).Chosen?.Name);
        Assert.Null(RecoveryPlanner.Plan([holes], new("m1")).Chosen);
        Assert.Contains("holes", RecoveryPlanner.Plan([holes], new("m1", AcceptsLoss: true)).Losses);
    }

    [Fact]
    public void Earlier_state_comes_from_neither_a_copy_nor_a_replaced_tail()
    {
        var request = new RecoveryRequest(IsEarlierState: true);
        Assert.Equal("t1", RecoveryPlanner.Plan(Sources("aaaa", "aaa aabbbb"), request).Chosen?.Name);
        var compacted = Member(2, "aabb") with { Unusable = "compacted" };
        Assert.Null(RecoveryPlanner.Plan([Member(1, "aa|aa"), compacted], request).Chosen);
    }

    [Fact]
    public void Time_after_the_end_of_a_backup_that_lags_needs_a_choice()
    {
        var timeline = Timeline(1, "aa") with { Time = DateTimeOffset.UnixEpoch };
        var request = new RecoveryRequest(IsEarlierState: true, Time: DateTimeOffset.UnixEpoch.AddSeconds(1));
        Assert.NotNull(RecoveryPlanner.Plan([Member(1, "aa"), timeline], request).Chosen);
        Assert.Null(RecoveryPlanner.Plan([Member(1, "aaa"), timeline], request).Chosen);

        var torn = Member(1, "aa") with { HasLostEnd = true };
        Assert.Null(RecoveryPlanner.Plan([torn, timeline], request).Chosen);
        Assert.NotNull(RecoveryPlanner.Plan([torn, Member(2, "aa"), Member(3, "aa"), timeline], request).Chosen);
        Assert.NotNull(RecoveryPlanner.Plan([torn, timeline with { Time = request.Time }], request).Chosen);

        var losses = RecoveryPlanner.Plan([torn, timeline], request with { Choice = "t1" }).Losses;
        Assert.StartsWith("any change after the end of t1", losses[0], StringComparison.Ordinal);
    }

    [Fact]
    public void Directory_in_log_recovery_is_not_called_torn()
        => AssertAsks("is damaged", Member(1, "aa") with { HasLostEnd = true }, Member(2, "aaa"));

    [Fact]
    public void Chosen_member_of_a_pair_is_not_asked_for_again()
    {
        var holder = Member(1, "aaa") with { HasArbiter = true, Voters = [new(1), new(2)], HasLostEnd = true };
        var plan = RecoveryPlanner.Plan([holder, Member(2, "aa")], new(Choice: "m1"));
        Assert.StartsWith("any change after the end of m1", Assert.Single(plan.Losses), StringComparison.Ordinal);
    }

    [Fact]
    public void Torn_directory_comes_after_whole_ones_and_is_not_called_complete()
    {
        var torn = Member(1, "aa|a") with { HasLostEnd = true, IsTorn = true };
        Assert.Equal("m2", Plan(torn, Member(2, "aaa"), Member(3, "aaa")).Chosen?.Name);
        AssertAsks("torn write", torn, Member(2, "aaa"));

        var plan = Plan(torn, Member(2, "aa"), Member(3, "aa"));
        Assert.Equal("m1", plan.Chosen?.Name);
        Assert.DoesNotContain("complete", plan.Reason, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("aaaa", 2, false)]
    [InlineData("aaaa", 3, true)]
    [InlineData("AAAA", 2, true)]
    public void Alarm_in_a_directory_counts_against_earlier_bases_of_its_history(string log, long at, bool isComplete)
    {
        var witness = Member(2, "aa") with { Alarms = [new(new(1), AlarmType.Corrupt)] };
        var timeline = Timeline(1, log) with { StateFrom = (new MemberId(1), at) };
        Assert.Equal(isComplete, Divergence.Mark([timeline, witness])[0].IsComplete);
    }

    [Fact]
    public void Timeline_does_not_decide_between_two_members_that_differ()
    {
        var sources = Sources("aa aa", "aa").Zip([7UL, 8UL, 7UL], static (source, hash) => source with { Hash = hash });
        AssertAsks("is damaged", Divergence.Mark([.. sources]));
    }

    private static RecoveryPlan Plan(params SourceFacts[] sources) => RecoveryPlanner.Plan(sources, new());

    private static void AssertAsks(string reason, params SourceFacts[] sources)
    {
        var plan = Plan(sources);
        Assert.Null(plan.Chosen);
        Assert.Contains(reason, plan.Reason, StringComparison.Ordinal);
        Assert.NotEmpty(plan.Candidates);
    }

    private static SourceFacts[] Sources(string members, string timelines) =>
    [
        .. members.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(static (log, i) => Member(i + 1, log)),
        .. timelines.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(static (log, i) => Timeline(i + 1, log)),
    ];

    private static SourceFacts Member(int number, string log)
        => Source($"m{number}", SourceKind.Directory, log) with { Member = new((ulong)number) };

    // Further timelines begin with their last leadership.
    private static SourceFacts Timeline(int number, string log) => Source($"t{number}", SourceKind.Timeline, log) with
    {
        FirstIndex = number == 1 ? 1 : log.IndexOf(log[^1], StringComparison.Ordinal) + 1,
    };

    private static SourceFacts Source(string name, SourceKind kind, string log)
    {
        var entries = log.Where(char.IsLetter)
            .Select(static (letter, at) => new TermStart(at + 1, char.ToUpperInvariant(letter) - 'A' + 2, letter))
            .ToArray();
        var terms = new TermHistory([.. entries.DistinctBy(static entry => entry.Term)]);
        return new SourceFacts(name, kind)
        {
            Log = new SourceLog(7, terms, entries[^1].Term, entries.Length, log.Split('|')[0].Length),
            Revision = entries.Length,
            Keys = entries.Length,
            Voters = [new(1), new(2), new(3)],
        };
    }
}
