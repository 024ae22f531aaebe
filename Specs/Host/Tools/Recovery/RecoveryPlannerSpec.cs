using System.Collections.Immutable;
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
    private const string Unproved = "not proved to have one history";
    private const string MayBeCopy = "may belong to a copy";
    private const string MayBeImage = "without a quorum's directories";

    [Theory]
    [InlineData("aa aaa", "", "m2")]
    [InlineData("aa|aaa aab", "", "m2")]
    [InlineData("aa|aaa", "aab", "t1")]
    [InlineData("aa", "aaabb", "t1")]
    [InlineData("aaab", "aa", "m1")]
    [InlineData("aaa", "aabbbb", "m1")]
    [InlineData("aa|a", "aaa aabbbb", "m1")]
    [InlineData("aab", "aabb aaBBBB", "t1")]
    [InlineData("aa aab", "aabb", "t1")]
    [InlineData("", "aab", "t1")]
    public void Furthest_source_in_the_history_of_the_directories_wins(string members, string timelines, string name)
    {
        var sources = Sources(members, timelines);
        Assert.Equal(name, Plan(sources).Chosen?.Name);
        Assert.Equal(name, Plan([.. Enumerable.Reverse(sources)]).Chosen?.Name);
    }

    [Theory]
    [InlineData("aaa aabb", "", Unproved)]
    [InlineData("aa|b aaBc", "", Unproved)]
    [InlineData("aa AAAA", "", Unproved)]
    [InlineData("aa", "aaa aabb", Unproved)]
    [InlineData("aa", "aa aabb", MayBeCopy)]
    [InlineData("aa|a", "aa aabb", MayBeCopy)]
    [InlineData("aa|a aa|a", "aabb", Unproved)]
    [InlineData("aa|a aa|a aa|b", "", Unproved)]
    [InlineData("aa aa", "aabb", MayBeImage)]
    [InlineData("aa aa aabb", "", MayBeImage)]
    [InlineData("A", "A aaa", Unproved)]
    [InlineData("aa|b", "aaa", Unproved)]
    [InlineData("aa|a", "aabb aaaBB", Unproved)]
    [InlineData("aa|a", "aabb aaacc", Unproved)]
    [InlineData("", "aa aabb", MayBeCopy)]
    [InlineData("aaa", "A", Unproved)]
    public void Source_that_may_be_a_copy_or_newer_needs_a_choice(string members, string timelines, string reason)
        => AssertAsks(reason, Sources(members, timelines));

    [Fact]
    public void Directory_of_a_pair_may_be_outdated_unless_the_other_is_given_too()
    {
        SourceFacts[] pair =
            [.. Sources("aa|a aabb", "").Select(static m => m with { Voters = m.Voters[..2], Record = 1 })];
        Assert.Contains("whatever member 2 wrote alone", Plan(pair[0]).Losses[1], StringComparison.Ordinal);
        Assert.Equal("m2", Plan(pair).Chosen?.Name);
        Assert.DoesNotContain("alone", string.Join('\n', Plan(pair).Losses), StringComparison.Ordinal);
    }

    [Fact]
    public void Forced_copy_that_continues_the_survivor_needs_a_choice()
        => AssertAsks(MayBeCopy, Member(1, "aa"), Timeline(1, "aaabb") with { Voters = [new(1)] });

    [Fact]
    public void Timeline_that_began_as_a_copy_needs_a_choice_even_without_the_original()
        => AssertAsks(MayBeCopy, Member(1, "aa"), Timeline(2, "aabb") with { Incident = "a copy" });

    [Fact]
    public void Original_is_a_candidate_although_a_copy_has_committed_the_tail_that_it_replaced()
    {
        var plan = Plan(Member(1, "aa|a"), Timeline(1, "aabb"), Timeline(2, "aaaBB") with { Incident = "a rollback" });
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
        AssertAsks(MayBeCopy, first, second with { Addresses = ["staging"] });
        AssertAsks(MayBeCopy, first, second with { Incident = "a rollback" });
        AssertAsks(Unproved, first with { Log = Timeline(1, "aaa").Log }, second);
    }

    [Fact]
    public void Branches_of_a_fork_with_one_nonce_need_a_choice() => AssertAsks(
        Unproved,
        Member(1, "aaa"),
        Timeline(1, "aaa") with { ArchiveDirectory = "one" },
        Timeline(2, "aaaaa") with { ArchiveDirectory = "one" });

    [Fact]
    public void Source_without_a_comparable_history_needs_a_choice_and_the_higher_revision_is_recommended()
    {
        var log = Timeline(1, "aaaaaaaaa").Log;
        SourceFacts[] others =
        [
            new("snapshot", SourceKind.Snapshot),
            Timeline(1, "a") with { Log = log with { Terms = null } },
            Member(2, "a") with { Log = log with { ClusterId = 8 } },
        ];
        foreach (var other in others)
        {
            AssertAsks(Unproved, Member(1, "aaa"), other with { Revision = 2 });
            Assert.Equal("m1", Plan(Member(1, "aaa"), other with { Revision = 2 }).Recommended?.Name);
            Assert.Equal(other.Name, Plan(Member(1, "aaa"), other with { Revision = 4 }).Recommended?.Name);
            var copy = other with { Revision = 4, Origin = new(IsCopy: true, 3, []) };
            Assert.Equal("m1", Plan(Member(1, "aaa"), copy).Recommended?.Name);
        }
    }

    [Theory]
    [InlineData("aa", 1, "m1")]
    [InlineData("aa", 0, "m1")]
    [InlineData("aa", 2, null)]
    [InlineData("aaa", 1, "m1")]
    [InlineData("aaa", 0, "m1")]
    [InlineData("aaa", 2, "m9")]
    [InlineData("aaaa", 1, "m9")]
    [InlineData("aaaa", 0, null)]
    [InlineData("AA", 1, null)]
    [InlineData("AAAA", 1, null)]
    public void Standby_and_its_source_are_compared_by_their_keys_and_users(string log, uint users, string? chosen)
    {
        var standby = Hashed(Standby(log)) with { Access = (users, users) };
        Assert.Equal(chosen, Plan(standby, Hashed(Member(1, "aaa")) with { Access = (1, 1) }).Chosen?.Name);
    }

    [Fact]
    public void Standby_that_is_ahead_does_not_win_over_v2_keys_a_quorum_a_lost_end_or_an_alarm()
    {
        var (member, standby) = (Hashed(Member(1, "aa")), Hashed(Standby("aaa")) with { Voters = [new(9)] });
        var alarmed = member with { Alarms = [new(new(1), AlarmType.Corrupt)] };
        AssertAsks(Unproved, member with { HasV2Data = true }, standby);
        AssertAsks(MayBeImage, member, Member(2, "aa"), standby);
        AssertAsks("may have had later writes", member with { HasLostEnd = true }, standby);
        AssertAsks("is damaged", Divergence.Mark([alarmed, standby with { StateFrom = (standby.Member, 3) }]));
    }

    [Fact]
    public void Standby_whose_revision_is_compacted_needs_a_choice()
        => AssertAsks(Unproved, Member(1, "AAAA"), Hashed(Standby("aa")));

    [Theory]
    [InlineData("aaab", "aa", "m1")]
    [InlineData("aa|a", "aabb", "db")]
    [InlineData("AAAA", "aa", null)]
    [InlineData("aaa", "aabb", null)]
    [InlineData("aa aa", "aabb", null)]
    public void Snapshot_with_a_manifest_is_compared_by_its_log(string members, string log, string? chosen)
        => Assert.Equal(chosen, Plan([.. Sources(members, ""), Source("db", SourceKind.Snapshot, log)]).Chosen?.Name);

    [Fact]
    public void Snapshot_with_other_keys_or_from_other_addresses_needs_a_choice_despite_its_log()
    {
        var snapshot = Hashed(Source("db", SourceKind.Snapshot, "aab")) with { Addresses = ["m1"] };
        AssertAsks(Unproved, Member(1, "aab") with { KeyHashes = snapshot.KeyHashes.SetItem(3, 0) }, snapshot);
        AssertAsks(MayBeCopy, Timeline(1, "aa") with { Addresses = ["production"] }, snapshot);
        Assert.Equal("db", Plan(Timeline(1, "aa") with { Addresses = ["m1"] }, snapshot).Chosen?.Name);
    }

    [Fact]
    public void Restart_after_the_directories_of_a_quorum_needs_no_choice_if_it_changed_nothing()
    {
        SourceFacts[] same = [.. Sources("aa aa", "aab").Select(static one => one with { Hash = 5, Revision = 2 })];
        Assert.Equal("t1", Plan(same).Chosen?.Name);
        AssertAsks(MayBeImage, same[0], same[1], same[2] with { Hash = 6 });
        AssertAsks(MayBeImage, same[0], same[1], same[2] with { Access = (1, 0) });
    }

    [Theory]
    [InlineData("aa", null)]
    [InlineData("AAA", null)]
    [InlineData("aaa", "m1")]
    [InlineData("aaaa", null)]
    [InlineData("aaab", null)]
    [InlineData("AA", null)]
    [InlineData("AAAA", null)]
    [InlineData("aabb", null)]
    public void Snapshot_without_a_manifest_needs_a_choice_unless_it_is_equal(string log, string? chosen)
        => Assert.Equal(chosen, Plan(Hashed(Member(1, "aaa")), Snapshot(log)).Chosen?.Name);

    [Fact]
    public void Copy_does_not_win_over_a_source_without_nonces_by_having_had_its_keys()
    {
        SourceFacts[] originals = [Snapshot("aa"), OfEtcd(1, "aa")];
        SourceFacts[] copies =
        [
            Snapshot("aaaa"), OfEtcd(1, "aaaa"), Hashed(Member(1, "aaaa")), Hashed(Timeline(1, "aaaa")),
            Hashed(Source("db", SourceKind.Snapshot, "aaaa")), Snapshot("aa") with { Access = (1, 1) },
        ];
        foreach (var original in originals)
        {
            Assert.All(copies, copy => AssertAsks(Unproved, original, copy with { Name = "copy" }));
            AssertAsks(Unproved, original, Hashed(Timeline(1, "aa")), Hashed(Member(2, "aaaa")));
        }
    }

    [Fact]
    public void Equal_sources_without_nonces_need_no_choice_and_lose_no_v2_keys()
    {
        Assert.Equal("m1", Plan(Snapshot("aa"), OfEtcd(2, "aa"), OfEtcd(1, "aa")).Chosen?.Name);
        Assert.Equal("m2", Plan(OfEtcd(1, "aa"), OfEtcd(2, "aa") with { HasV2Data = true }).Chosen?.Name);
    }

    [Fact]
    public void Longest_log_of_etcd_is_recommended_although_its_commit_index_lags()
        => Assert.Equal("m2", Plan(OfEtcd(1, "aa|a"), OfEtcd(2, "aa|aa")).Recommended?.Name);

    [Fact]
    public void Later_keys_do_not_cover_a_standby_with_other_users_at_the_same_version() => AssertAsks(
        Unproved, Hashed(Member(1, "aaa")) with { Access = (1, 1) }, Hashed(Standby("aa")) with { Access = (1, 2) });

    [Fact]
    public void Replacement_supersedes_only_what_its_recovery_has_seen()
    {
        var next = ReplacementOf(Member(1, "aaa"));
        var snapshot = Source("db", SourceKind.Snapshot, "aa");
        Assert.Equal(next.Name, Plan(Member(2, "aa"), Timeline(1, "aaa"), snapshot, next).Chosen?.Name);
        AssertAsks(Unproved, Snapshot("AA"), next);
        Assert.Equal("t9", Plan(Timeline(1, "aaa"), ReplacementOf(next)).Chosen?.Name);
        AssertAsks(Unproved, Timeline(1, "AA"), next);
        AssertAsks(Unproved, Timeline(1, "aaa"), next with { Origin = null });
        Assert.Equal(["t1", "t8"], Candidates(Member(2, "aa"), Timeline(1, "aaab"), next));
        Assert.Equal(["t1", "t8"], Candidates(Timeline(1, "aaa"), next with { Damage = ["holes"] }));

        static IEnumerable<string> Candidates(params SourceFacts[] all) => Plan(all).Candidates.Select(one => one.Name);
    }

    [Fact]
    public void Superseded_source_is_a_candidate_if_its_cluster_went_on_in_a_damaged_one()
    {
        var next = ReplacementOf(Member(1, "aaa"));
        var reverted = Timeline(2, "aabb") with { Unusable = "corrupt" };
        var unreadable = reverted with { Log = SourceLog.Unknown, Revision = 0, HasLostEnd = true };
        Assert.Contains("m2", CandidatesBeside(reverted));
        Assert.Contains("m2", CandidatesBeside(unreadable));
        Assert.DoesNotContain("m2", CandidatesBeside(next with { Name = "cut", Damage = ["cut"], HasLostEnd = true }));

        IEnumerable<string> CandidatesBeside(SourceFacts damaged)
            => Plan(Member(2, "aa"), next, damaged).Candidates.Select(static one => one.Name);
    }

    [Fact]
    public void Replacement_that_gave_up_writes_supersedes_their_timeline_but_no_directory_and_no_other_cluster()
    {
        var other = Timeline(2, "AA") with { Log = Timeline(2, "AA").Log with { ClusterId = 3 }, Record = 5 };
        var next = ReplacementOf(Member(1, "aa"), Timeline(1, "aaaa"), other);
        Assert.Equal(next.Name, Plan(Timeline(1, "aaaa"), next).Chosen?.Name);
        AssertAsks(Unproved, Member(2, "aaaa"), next);
        Assert.DoesNotContain(next.Origin!.Replaced, static log => log.ClusterId == 3);
    }

    [Theory]
    [InlineData(2, "t1")]
    [InlineData(100, "t8")]
    public void Earlier_state_comes_from_the_cluster_that_served_then(long revision, string chosen)
    {
        var request = new RecoveryRequest(IsEarlierState: true) { Revision = revision };
        var old = Timeline(1, "aaa");
        Assert.Equal(chosen, RecoveryPlanner.Plan([old, ReplacementOf(old)], request).Chosen?.Name);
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
    public void Quorum_of_older_copies_gives_the_newest_but_no_promise_of_all_writes()
    {
        SourceFacts[] copies =
            [Member(1, "aa") with { IsOutdated = true }, Member(2, "aaa") with { IsOutdated = true }];
        var plan = RecoveryPlanner.Plan(copies, new());
        Assert.Equal(copies[1].Name, plan.Chosen?.Name);
        Assert.StartsWith("any change after the end", plan.Losses[0], StringComparison.Ordinal);
        Assert.Equal(2, plan.Losses.Count(static loss => loss.Contains("is an older copy", StringComparison.Ordinal)));
    }

    [Fact]
    public void Chosen_member_of_a_pair_is_not_asked_for_again()
    {
        var holder = Member(1, "aaa") with { Record = 1, Voters = [new(1), new(2)], HasLostEnd = true };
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

    [Fact]
    public void Replacement_from_a_standby_retires_the_record_of_the_pair_that_it_followed()
    {
        var pair = Member(1, "aa") with { Record = 5 };
        var other = pair with { Name = "other", Log = pair.Log with { ClusterId = 3 }, Record = 6 };
        var replaced = ReplacementOf(Standby("AAA"), pair, other).Origin!.Replaced;
        Assert.Equal(5UL, Assert.Single(replaced, static log => log.Record != 0).Record);
    }

    [Fact]
    public void Replacement_retires_the_record_of_a_pair_that_reported_another_id_or_has_compacted_the_snapshot()
    {
        var pair = Member(1, "aaa") with { Record = 5, Standby = new(StandbyPhase.Promoted, 4) };
        SourceFacts[] choices = [Standby("AAAA", of: 4), Snapshot("aa")];
        Assert.All(choices, chosen =>
            Assert.Contains(ReplacementOf(chosen, pair).Origin!.Replaced, static log => log.Record == 5));
    }

    [Fact]
    public void Raised_revision_does_not_cover_a_standby_that_the_recovery_left_out()
        => AssertAsks(Unproved, ReplacementOf(Member(1, "aa")), Standby("AAA"));

    [Fact]
    public void Timelines_of_which_either_may_be_the_cluster_get_no_recommendation()
    {
        var first = Timeline(1, "aaaa") with { Addresses = ["m1"] };
        var undeclared = ReplacementOf(first) with { Origin = null, Addresses = ["staging"] };
        Assert.Null(Plan(first, Timeline(2, "aaaabb") with { Incident = "moved" }).Recommended);
        Assert.Null(Plan(first, Timeline(2, "aab") with { Incident = "a rollback" }).Recommended);
        Assert.Null(Plan(Member(1, "aaaa"), first, undeclared).Recommended);
        Assert.Equal("t8", Plan(first, undeclared with { Addresses = ["m1"] }).Recommended?.Name);
        Assert.Equal("t1", Plan(first, Timeline(2, "A") with { Incident = "restarted empty" }).Recommended?.Name);
    }

    [Fact]
    public void Addresses_of_a_standby_do_not_prevent_a_recommendation()
    {
        var standby = Standby("AAA") with { Kind = SourceKind.Snapshot, Addresses = ["s1"] };
        var next = ReplacementOf(Member(1, "aaa"));
        Assert.Equal(standby.Name, RecommendedWith(Source("db", SourceKind.Snapshot, "aa")));
        Assert.Equal("t1", RecommendedWith(Timeline(1, "aaaa")));
        Assert.Equal(next.Name, RecommendedWith(next));
        Assert.Null(RecommendedWith(next with { Origin = null }));

        string? RecommendedWith(SourceFacts one) => Plan(standby, one with { Addresses = ["m1"] }).Recommended?.Name;
    }

    [Fact]
    public void Later_term_is_not_recommended_over_a_standby_with_the_same_id_and_later_users()
    {
        var standby = Standby("AAA") with { Log = Member(9, "AAA").Log, Access = (1, 1) };
        Assert.Null(Plan(Member(1, "aab"), standby).Recommended);
    }

    [Fact]
    public void Deposed_leader_of_etcd_is_not_recommended_for_its_unacknowledged_writes()
    {
        var ofEtcd = Sources("aa|aaaa aab|b", "").Select(one => one with { Log = one.Log with { Terms = null } });
        Assert.Equal("m2", Plan([.. ofEtcd]).Recommended?.Name);
    }

    [Theory]
    [InlineData("aa aa")]
    [InlineData("aa aa aabbb")]
    [InlineData("aa aa aabbc")]
    public void Source_that_went_on_without_a_quorum_is_neither_chosen_nor_recommended(string members)
    {
        var plan = Plan(Sources(members, "aabb"));
        Assert.Null(plan.Chosen ?? plan.Recommended);
    }

    [Fact]
    public void Snapshot_of_a_possible_copy_is_neither_chosen_nor_recommended()
    {
        SourceFacts[] seconds = [Member(2, "aa|a"), Timeline(2, "aabb") with { Incident = "a copy" }];
        SourceFacts[] snapshots = [Snapshot("aabbb"), Source("db", SourceKind.Snapshot, "aabbb")];
        var plans = seconds.SelectMany(_ => snapshots, (one, db) => Plan(Hashed(Member(1, "aa|a")), Hashed(one), db));
        Assert.All(plans, static plan => Assert.Null(plan.Chosen ?? plan.Recommended));
    }

    [Fact]
    public void Copy_with_another_cluster_id_does_not_win_through_the_state_that_it_was_made_from()
    {
        var (idle, copy) = (Hashed(Member(1, "aa")), Hashed(Timeline(2, "aaaa")));
        copy = copy with { Log = copy.Log with { ClusterId = 8 } };
        var detached = Hashed(Standby("aaaa")) with
        {
            Name = "detached",
            Standby = new(StandbyPhase.Promoted, 7) { Attempt = StandbyState.DetachAttempt },
        };
        SourceFacts[][] cases =
        [
            [idle, Snapshot("aa"), copy],
            [Hashed(Timeline(1, "aa")), Snapshot("aa"), copy],
            [idle with { Log = idle.Log with { Terms = null } }, copy],
            [idle, Hashed(Standby("aa")), detached],
        ];
        Assert.All(cases, static sources => AssertAsks(Unproved, sources));
    }

    [Fact]
    public void Snapshot_that_passes_a_quorum_in_the_same_term_needs_a_choice_unless_it_has_the_nonce()
    {
        SourceFacts[] quorum = [.. Sources("aa aa", "").Select(Hashed)];
        AssertAsks(Unproved, [.. quorum, Snapshot("aaa")]);
        AssertAsks(Unproved, [quorum[0], Snapshot("aaa")]);
        Assert.Equal("m1", Plan([.. quorum, Snapshot("aa")]).Chosen?.Name);
        Assert.Equal("db", Plan([.. quorum, Source("db", SourceKind.Snapshot, "aaa")]).Chosen?.Name);
    }

    [Fact]
    public void Log_that_only_has_the_position_of_a_snapshot_needs_a_choice_for_any_state()
    {
        AssertAsks(Unproved, Member(1, "AAA"), Snapshot("aa"));
        SourceFacts[] sources = [Member(1, "AAAA"), Snapshot("aa") with { Unusable = "it gives only revision 2" }];
        var plan = RecoveryPlanner.Plan(sources, new(IsEarlierState: true) { Revision = 3 });
        Assert.Equal((null, "m1"), (plan.Chosen?.Name, plan.Recommended?.Name));
    }

    [Fact]
    public void Standby_with_the_same_keys_and_other_quotas_needs_a_choice()
    {
        var plan = Plan(Hashed(Member(1, "aaa")), Hashed(Standby("aaa")) with { Access = (0, 1) });
        Assert.Null(plan.Chosen ?? plan.Recommended);
    }

    [Fact]
    public void Superseded_directory_does_not_rule_out_a_timeline_that_no_recovery_has_seen()
        => AssertAsks(Unproved, Member(1, "aab"), Timeline(1, "aaaaa"), ReplacementOf(Member(1, "aab")));

    [Fact]
    public void Quorum_of_a_standby_may_lack_acknowledged_writes() => Assert.StartsWith(
        "any change after", Plan(Standby("AAA") with { Voters = [new(9)] }).Losses[0], StringComparison.Ordinal);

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

    private static SourceFacts ReplacementOf(SourceFacts chosen, params SourceFacts[] others)
    {
        var next = Timeline((int)chosen.Log.ClusterId + 1, "aa");
        return next with
        {
            Log = next.Log with { ClusterId = chosen.Log.ClusterId + 1 },
            Revision = chosen.Revision + 100,
            Origin = Replacement.OriginOf(chosen, [chosen, .. others], isEarlierState: false),
        };
    }

    private static SourceFacts Standby(string log, ulong of = 7) => Member(9, log) with
    {
        Log = Member(9, log).Log with { ClusterId = 20 },
        Standby = new(StandbyPhase.Following, of),
    };

    private static SourceFacts OfEtcd(int number, string log)
        => Hashed(Member(number, log)) with { Log = Member(number, log).Log with { Terms = null } };

    private static SourceFacts Snapshot(string log)
    {
        var source = Hashed(Source("db", SourceKind.Snapshot, log));
        return source with { Log = source.Log with { ClusterId = 0, Terms = null } };
    }

    // Each leadership writes other keys.
    private static SourceFacts Hashed(SourceFacts source) => source with
    {
        KeyHashes = Enumerable.Range(1, (int)source.Revision)
            .ToImmutableDictionary(static at => (long)at, at => source.Log.Terms!.At(at)!.Value.Nonce),
    };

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
