using ActorEtcd.Log;
using ActorEtcd.Raft;
using Xunit;
using static ActorEtcd.Specs.Actors.Raft.CoreMember;

namespace ActorEtcd.Specs.Actors.Raft;

/// <summary>What moves the commit index, and what is stored of it.</summary>
public sealed class CommitSpec
{
    [Fact]
    public void Leader_commits_nothing_beyond_an_inherited_change_until_it_has_applied_that()
    {
        var leader = WithInheritedChange().Accept(Second, 3);
        Assert.Equal(2, leader.State.Log.CommitIndex);
        Assert.Equal(2, leader.Applied(1).State.Log.CommitIndex);
        Assert.Equal(3, leader.Applied(2).State.Log.CommitIndex);
    }

    [Fact]
    public void Leader_with_an_inherited_change_appends_no_second_one()
    {
        var change = ConfigurationChangeCodec.Encode(new(ConfigurationChangeKind.AddLearner, new(5), Bytes.Empty));
        var leader = WithInheritedChange().Do((s, fx) => RaftCore.ProposeConfigurationChange(s, change, fx));
        Assert.Equal(3, leader.State.Log.LastIndex);
    }

    [Fact]
    public void Commit_index_stays_when_a_larger_quorum_has_not_reached_it()
    {
        var leader = new CoreMember().LeadOpenly().Accept(Third, 1).Propose("a").Flush().Accept(Second, 2);
        var four = RaftConfiguration.OfVoters(Me, Second, Third, Fourth);
        Assert.Equal(2, leader.Do((s, fx) => RaftCore.ConfigurationApplied(s, four, fx)).State.Log.CommitIndex);
    }

    [Theory]
    [InlineData(3, 1, 3)]
    [InlineData(3, 2, 2)]
    [InlineData(1, 1, 2)]
    public void Commit_hint_counts_only_for_the_same_entry_above_the_commit_index(long index, long term, long commit)
    {
        var follower = Follower().Receive(new PeerMessage.EntryCommitted(Third, Me, index, term));
        Assert.Equal(commit, follower.State.Log.CommitIndex);
    }

    [Fact]
    public void Commit_hint_does_not_move_a_leader()
    {
        var leader = WithInheritedChange().Receive(new PeerMessage.EntryCommitted(Third, Me, 3, 2));
        Assert.Equal(0, leader.State.Log.CommitIndex);
    }

    [Fact]
    public void Late_report_of_applied_entries_changes_nothing()
        => Assert.Equal(2, Follower().Applied(2).Applied(1).State.Log.AppliedIndex);

    [Fact]
    public void Follower_that_lags_stores_no_commit_index_beyond_the_entries_of_the_append()
    {
        var follower = Follower().Receive(Append(1, 3, 1, commit: 9, Entry(4, 1)));
        Assert.Equal(4, Assert.Single(follower.Effects.OfType<RaftEffect.WriteEntries>()).CommitIndex);
        Assert.True(follower.Applied(4).After(1).State.Health.Outage.Lag.Of(follower.State) > TimeSpan.Zero);
    }

    [Theory]
    [InlineData(2, 0)]
    [InlineData(3, 1)]
    public void Idle_follower_writes_only_a_new_commit_index_and_only_once(long commit, int writes)
    {
        var (follower, beat) = (Follower(), new PeerMessage.Heartbeat(Second, Me, 1, commit, 0, 0));
        var effects = Enumerable.Range(0, 4).SelectMany(_ => follower.Receive(beat).Effects);
        Assert.Equal(writes, effects.OfType<RaftEffect.WriteCommit>().Count());
    }

    [Fact]
    public void Write_counts_with_its_own_size_and_duration()
    {
        var first = new CoreMember().Receive(Append(1, 0, 0, 0)).Flush().Receive(Append(1, 0, 0, 0, Entry(1, 1)));
        var later = Follower().Receive(Append(1, 3, 1, commit: 2, Entry(4, 1)));
        Assert.Equal(first.State.Persist.Bytes, later.State.Persist.Bytes);
        Assert.Equal(200, later.After(200).Flush().State.Health.Disk.Worst(later.State.Now).TotalMilliseconds);
    }

    [Fact]
    public void Append_from_before_the_checkpoint_is_answered_with_the_commit_index()
    {
        var follower = new CoreMember(recovered: new(1, MemberId.None, Manifest(5, 1), [Entry(6, 1), Entry(7, 1)], 6));
        var reply = follower.Receive(Append(1, 2, 1, commit: 3, Entry(3, 1))).SentOne<PeerMessage.AppendReply>();
        Assert.Equal((true, 6), (reply.Accepted, reply.Index));
    }

    [Fact]
    public void Recovering_follower_rejects_an_append_after_lost_entries_without_starting_over()
    {
        var follower = Follower().Recovering().Receive(Append(1, 9, 1, commit: 2) with { MatchIndex = 9 });
        Assert.False(follower.SentOne<PeerMessage.AppendReply>().Accepted);
    }

    [Fact]
    public void Acknowledgement_of_an_entry_that_is_not_stored_stops_the_member()
        => Assert.Throws<InvariantViolatedException>(() => Following.Accept(Follower().State, Second, 4, []));

    private static CoreMember Follower()
        => new CoreMember().Receive(Append(1, 0, 0, commit: 2, Entry(1, 1), Entry(2, 1), Entry(3, 1))).Flush();

    private static CoreMember WithInheritedChange()
        => new CoreMember().Receive(Append(1, 0, 0, commit: 0, Entry(1, 1), AddsVoter(2, 1))).Flush().Lead().Flush();
}
