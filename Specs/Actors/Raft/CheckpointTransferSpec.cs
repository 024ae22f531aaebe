using ActorEtcd.Log;
using ActorEtcd.Raft;
using ActorEtcd.Raft.Health;
using Xunit;
using static ActorEtcd.Specs.Actors.Raft.CoreMember;

namespace ActorEtcd.Specs.Actors.Raft;

/// <summary>When a leader offers its checkpoint again, and when a follower keeps to the one it has begun.</summary>
public sealed class CheckpointTransferSpec
{
    [Fact]
    public void Leader_with_a_transfer_in_progress_sends_only_empty_appends()
    {
        var (leader, offered) = Offering();
        for (var second = 0; second < 60; second++)
        {
            Checkpoint(leader);
            Heartbeat(leader.After(1000));
            Assert.Empty(leader.Sent<PeerMessage.InstallSnapshot>());
            var check = leader.SentOne<PeerMessage.AppendEntries>();
            Assert.Equal((offered, 0), (check.PrevIndex, check.Entries.Length));
        }
    }

    [Fact]
    public void Leader_offers_again_when_the_follower_refuses_the_empty_append()
    {
        var (leader, offered) = Offering();
        var newer = Checkpoint(leader);
        Heartbeat(leader.After(1000));

        Assert.Empty(Refuse(leader, offered - 1).Sent<PeerMessage.InstallSnapshot>());
        Assert.Equal(newer, Refuse(leader, offered).SentOne<PeerMessage.InstallSnapshot>().Manifest.Index);

        // The refusals of all appends that had queued behind a lost offer arrive together.
        Assert.Empty(Refuse(leader, newer).Sent<PeerMessage.InstallSnapshot>());
    }

    [Fact]
    public void Leader_backs_off_from_a_follower_that_keeps_failing()
    {
        var (leader, offered) = Offering();
        var delays = Enumerable.Range(0, 11).Select(_ => MillisecondsUntilOffer(Fail(leader, offered)));
        Assert.Equal([100, 200, 400, 800, 1600, 3200, 6400, 12_800, 25_600, 30_000, 30_000], delays);
    }

    [Fact]
    public void Leader_backs_off_although_the_follower_reports_entries_that_its_full_disk_cannot_take()
    {
        var (leader, offered) = Offering();
        var report = new FollowerReport(CanLead: false, 0, TimeSpan.Zero, 0, Received: 1);
        var delays = Enumerable.Range(0, 4).Select(_ => MillisecondsUntilOffer(Fail(leader, offered), report));
        Assert.Equal([100, 200, 400, 800], delays);
    }

    [Fact]
    public void Leader_backs_off_although_the_follower_repeats_an_acknowledgement()
    {
        var (leader, offered) = Offering();
        var delays = Enumerable.Range(0, 4).Select(_ => MillisecondsUntilOffer(Fail(leader, offered).Accept(Third, 0)));
        Assert.Equal([100, 200, 400, 800], delays);
    }

    [Fact]
    public void Leader_backs_off_from_the_start_once_the_follower_has_been_away()
    {
        var (leader, offered) = Offering();
        for (var failure = 0; failure < 4; failure++)
        {
            MillisecondsUntilOffer(Fail(leader, offered));
        }

        MillisecondsUntilOffer(Fail(leader, offered).After(1000).Accept(Second, offered).Do(RaftCore.HeartbeatTimeout));
        Assert.Equal(100, MillisecondsUntilOffer(Fail(leader, offered)));
    }

    [Fact]
    public void Leader_keeps_the_entries_for_a_fetching_follower_that_asks_to_recover_its_log()
    {
        var (leader, offered) = Offering();
        leader.Receive(new PeerMessage.RequestRecoveryStatus(Third, Me, Context: 1));
        Checkpoint(leader);

        leader.Receive(new PeerMessage.InstallSnapshotReply(Third, Me, leader.State.Term, Installed: true, offered));
        Assert.Equal(offered, leader.SentOne<PeerMessage.AppendEntries>().PrevIndex);
    }

    [Fact]
    public void Follower_that_returns_after_failures_gets_an_offer_at_once()
    {
        var (leader, offered) = Offering();
        for (var failure = 0; failure < 9; failure++)
        {
            MillisecondsUntilOffer(Fail(leader, offered));
        }

        Fail(leader, offered).After(1000).Accept(Second, offered).Do(RaftCore.HeartbeatTimeout);
        Assert.Equal(100, MillisecondsUntilOffer(leader));
    }

    [Fact]
    public void Follower_whose_next_entries_are_gone_gets_the_next_checkpoint_at_once()
    {
        var (leader, offered) = Offering(bytesMax: 1);
        var newer = Checkpoint(leader);
        leader.Receive(new PeerMessage.InstallSnapshotReply(Third, Me, leader.State.Term, Installed: true, offered));
        Assert.Equal(newer, leader.SentOne<PeerMessage.InstallSnapshot>().Manifest.Index);
    }

    [Fact]
    public void Leader_counts_as_sending_only_while_the_follower_responds()
    {
        var (leader, offered) = Offering();
        Assert.True(Checkpointing.IsSending(leader.State));
        Assert.False(Checkpointing.IsSending(leader.After(1000).State));
        Assert.True(Checkpointing.IsSending(Heartbeat(leader).State));
        Assert.False(Checkpointing.IsSending(leader.Accept(Third, offered).State));
    }

    [Theory]
    [InlineData(3)]
    [InlineData(4)]
    public void Follower_finishes_its_fetch_although_the_source_offers_a_newer_checkpoint(long term)
    {
        var (follower, begun) = Fetching();
        follower.Receive(new PeerMessage.InstallSnapshot(Second, Me, term, Manifest(90, 3)));
        Assert.Empty(follower.Effects.OfType<RaftEffect.FetchCheckpoint>());

        follower.Do((s, fx) => RaftCore.CheckpointFetched(s, begun, fx));
        Assert.Same(begun, Assert.Single(follower.Effects.OfType<RaftEffect.InstallCheckpoint>()).Manifest);
    }

    [Fact]
    public void Follower_refuses_the_empty_append_only_without_a_transfer()
    {
        var (follower, begun) = Fetching();
        Assert.Empty(follower.Receive(Append(3, 50, 2, 50)).Sent<PeerMessage.AppendReply>());

        follower.Do((s, fx) => RaftCore.CheckpointFetchFailed(s, begun, fx));
        Assert.False(follower.Receive(Append(3, 50, 2, 50)).SentOne<PeerMessage.AppendReply>().Accepted);
    }

    [Fact]
    public void Follower_responds_to_a_new_leader_and_fetches_from_it()
    {
        var (follower, _) = Fetching();
        follower.Receive(Append(4, 60, 3, 60) with { From = Third });
        Assert.False(follower.SentOne<PeerMessage.AppendReply>().Accepted);

        follower.Receive(new PeerMessage.InstallSnapshot(Third, Me, 4, Manifest(50, 2)));
        Assert.Equal(Third, Assert.Single(follower.Effects.OfType<RaftEffect.FetchCheckpoint>()).Source);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Follower_that_reaches_the_checkpoint_by_the_log_ends_its_fetch(bool hasFailed)
    {
        var (follower, begun) = Fetching();
        if (hasFailed)
        {
            follower.Do((s, fx) => RaftCore.CheckpointFetchFailed(s, begun, fx));
        }

        follower.Receive(Append(3, 0, 0, 49, [.. Enumerable.Range(1, 50).Select(static index => Entry(index, 2))]));
        Assert.Empty(follower.Effects.OfType<RaftEffect.EndFetch>());
        Assert.Single(follower.Receive(Append(3, 50, 2, 50)).Effects.OfType<RaftEffect.EndFetch>());
        Assert.Null(follower.State.Install);
    }

    [Fact]
    public void Follower_keeps_the_fetched_segments_until_they_are_installed()
    {
        var (follower, begun) = Fetching();
        follower.Do((s, fx) => RaftCore.CheckpointFetched(s, begun, fx));
        follower.Receive(Append(3, 0, 0, 50, [.. Enumerable.Range(1, 50).Select(static index => Entry(index, 2))]));
        Assert.Empty(follower.Effects.OfType<RaftEffect.EndFetch>());

        follower.Flush().Do(static (s, fx) => RaftCore.CheckpointInstalled(s, 50, 2, fx));
        Assert.Single(follower.Effects.OfType<RaftEffect.EndFetch>());
    }

    [Fact]
    public void Follower_whose_fetch_fails_tells_the_leader()
    {
        var (follower, begun) = Fetching();
        follower.Do((s, fx) => RaftCore.CheckpointFetchFailed(s, begun, fx));
        Assert.Equal(
            new PeerMessage.InstallSnapshotReply(Me, Second, 3, Installed: false, begun.Index),
            follower.SentOne<PeerMessage.InstallSnapshotReply>());
    }

    [Fact]
    public void Write_of_entries_that_a_checkpoint_has_replaced_makes_no_later_entry_durable()
    {
        var follower = new CoreMember().Receive(Append(1, 0, 0, 0, Entry(1, 1), Entry(2, 1), Entry(3, 1)));
        var (replaced, manifest) = (follower.State.Persist.Requested, Manifest(2, 2));
        follower.Receive(new PeerMessage.InstallSnapshot(Second, Me, 3, manifest));
        follower.Do((s, fx) => RaftCore.CheckpointFetched(s, manifest, fx));
        follower.Do(static (s, fx) => RaftCore.CheckpointInstalled(s, 2, 2, fx));
        follower.Receive(Append(3, 2, 2, 2, Entry(3, 3)));

        Assert.Equal(2, follower.Do((s, fx) => RaftCore.Persisted(s, replaced, fx)).State.Log.DurableIndex);
        Assert.Equal(3, follower.Flush().State.Log.DurableIndex);
    }

    private static (CoreMember Follower, CheckpointManifest Begun) Fetching()
    {
        var manifest = Manifest(50, 2);
        return (new CoreMember().Receive(new PeerMessage.InstallSnapshot(Second, Me, 3, manifest)), manifest);
    }

    private static (CoreMember Leader, long Offered) Offering(long bytesMax = 1 << 20)
    {
        var leader = new CoreMember(adjust: s => s with { CatchUpEntries = 0, CatchUpBytesMax = bytesMax });
        Checkpoint(leader.LeadOpenly());
        return (leader, Refuse(leader, 0).SentOne<PeerMessage.InstallSnapshot>().Manifest.Index);
    }

    private static long Checkpoint(CoreMember leader)
    {
        var index = leader.Propose("a", "b").Flush().State.Log.LastIndex;
        Heartbeat(leader).Accept(Second, index).Applied(index);
        leader.Do((s, fx) => RaftCore.CheckpointSaved(s, Manifest(index, s.Term), fx));
        return index;
    }

    private static CoreMember Heartbeat(CoreMember leader, FollowerReport? report = null) => leader.Receive(
        new PeerMessage.HeartbeatReply(Third, Me, leader.State.Term, 0, 0, leader.State.Now.Ticks, report));

    private static CoreMember Refuse(CoreMember leader, long index) =>
        leader.Receive(new PeerMessage.AppendReply(Third, Me, leader.State.Term, Accepted: false, index, 0, 0));

    private static CoreMember Fail(CoreMember leader, long index) =>
        leader.Receive(new PeerMessage.InstallSnapshotReply(Third, Me, leader.State.Term, Installed: false, index));

    private static int MillisecondsUntilOffer(CoreMember leader, FollowerReport? report = null) => 100 * Enumerable
        .Range(1, 1000)
        .First(_ => Heartbeat(leader.After(100), report).Sent<PeerMessage.InstallSnapshot>().Any());
}
