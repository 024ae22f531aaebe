using ActorEtcd.Log;
using ActorEtcd.Messages;
using ActorEtcd.Raft;
using ActorEtcd.Raft.Health;
using Xunit;
using static ActorEtcd.Specs.Actors.Raft.CoreMember;

namespace ActorEtcd.Specs.Actors.Raft;

/// <summary>Commits and reads in one round trip. The leader has committed entry 1, and the write is entry 2.</summary>
public sealed class EarlyCommitSpec
{
    private const long Ticket = 77;

    private static readonly FollowerReport Healthy = new(CanLead: true, 0, TimeSpan.Zero, 0);

    [Fact]
    public void Leader_with_a_durable_entry_announces_it_in_place_of_a_commit_notice()
    {
        var grant = CommandCodec.Encode(1, new LeaseGrantRequest(new LeaseId(5), 10));
        var leader = Leading().Do((s, fx) => RaftCore.Propose(s, [grant], fx));
        Assert.Empty(Announced(leader));
        Assert.Equal([2, 2], Announced(leader.Flush()));
        Assert.Empty(leader.Accept(Second, 2).Do(RaftCore.Flush).Sent<PeerMessage>());
        Assert.Empty(leader.Accept(Third, 2).After(1).Do(RaftCore.Flush).Effects);
    }

    [Fact]
    public void Follower_with_the_slower_disk_still_gets_a_commit_notice()
    {
        var leader = Leading().Propose("a").Flush().Accept(Second, 2).After(1).Do(RaftCore.Flush);
        Assert.Equal(new PeerMessage.CommitNotice(Me, Third, 1, 2), leader.SentOne<PeerMessage.CommitNotice>());
    }

    [Theory]
    [InlineData("no ticket")]
    [InlineData("slow disk")]
    [InlineData("silence")]
    [InlineData("unfit to lead")]
    [InlineData("no report")]
    [InlineData("lost log")]
    [InlineData("membership change")]
    [InlineData("revoke")]
    [InlineData("auth change")]
    [InlineData("fourth voter")]
    public void Leader_with_an_obstacle_announces_nothing(string obstacle)
    {
        var (leader, fourth) = (Leading(), new MemberId(4));
        var change = ConfigurationChangeCodec.Encode(new(ConfigurationChangeKind.AddVoter, fourth, Bytes.Empty));
        var revoke = CommandCodec.Encode(1, new LeaseRevokeRequest(new LeaseId(5)));
        var auth = CommandCodec.Encode(1, new AuthRequest.Enable());
        var four = RaftConfiguration.OfVoters(Me, Second, Third, fourth);
        var slow = Healthy with { FlushTime = TimeSpan.FromMilliseconds(100) };
        _ = obstacle switch
        {
            "no ticket" => leader.Receive(Reply(Third) with { Ticket = 0 }),
            "slow disk" => leader.Receive(Reply(Third) with { Report = slow }),
            "unfit to lead" => leader.Receive(Reply(Third) with { Report = Healthy with { CanLead = false } }),
            "no report" => leader.After(1000).Receive(Reply(Second)).Receive(Reply(Third) with { Report = null }),
            "lost log" => leader.Receive(new PeerMessage.RequestRecoveryStatus(Third, Me, 1)).Receive(Reply(Third)),
            "silence" => leader.After(300).Receive(Reply(Second)),
            "membership change" => leader.Do((s, fx) => RaftCore.ProposeConfigurationChange(s, change, fx)),
            "revoke" => leader.Do((s, fx) => RaftCore.Propose(s, [revoke], fx)),
            "auth change" => leader.Do((s, fx) => RaftCore.Propose(s, [auth], fx)),
            _ => leader.Do((s, fx) => RaftCore.ConfigurationApplied(s, four, fx)),
        };
        Assert.Empty(Announced(leader.Propose("a").Flush()));
    }

    [Fact]
    public void Follower_commits_only_what_both_have_stored()
    {
        var follower = new CoreMember().Receive(Append(1, 0, 0, commit: 0, Entry(1, 1), Entry(2, 1)));
        Assert.Equal(0, follower.Receive(NoticeFor(follower)).State.Log.CommitIndex);
        Assert.Equal(1, follower.Flush().State.Log.CommitIndex);
    }

    [Fact]
    public void Announcement_of_an_earlier_term_commits_no_entry_of_the_next()
    {
        var follower = new CoreMember();
        follower.Receive(NoticeFor(follower)).Receive(Append(2, 0, 0, commit: 0, Entry(1, 2)));
        Assert.Equal(0, follower.Flush().State.Log.CommitIndex);
    }

    [Fact]
    public void Announcement_from_before_a_report_to_the_wiped_leader_is_void()
    {
        var follower = new CoreMember();
        var notice = NoticeFor(follower);
        follower.Receive(notice).Receive(new PeerMessage.RequestRecoveryStatus(Second, Me, 1));
        follower.Receive(Append(1, 0, 0, commit: 0, Entry(1, 1))).Flush().Receive(notice);
        Assert.Equal(0, follower.State.Log.CommitIndex);
    }

    [Theory]
    [InlineData(2, Ticket)]
    [InlineData(1, Ticket + 1)]
    public void Read_at_the_leader_waits_for_an_entry_that_a_follower_may_have_served(long commit, long ticket)
    {
        var leader = Read(Leading().Propose("a").Flush());
        Assert.Empty(Completed(leader.Receive(Reply(Second, round: 1))));
        Assert.Empty(Completed(leader.Receive(Reply(Third, round: 1) with { CommitIndex = commit, Ticket = ticket })));
        Assert.Equal([2], Completed(leader.Accept(Second, 2)));
    }

    [Fact]
    public void Read_at_the_leader_while_both_followers_disks_hang_completes()
    {
        var leader = Read(Leading().Propose("a").Flush());
        Assert.Equal([1], Completed(leader.Receive(Reply(Second, round: 1)).Receive(Reply(Third, round: 1))));
    }

    [Fact]
    public void Read_of_a_follower_needs_no_round_and_covers_what_was_announced()
    {
        var (leader, request) = (Leading(), new PeerMessage.RequestReadIndex(Third, Me, 9, ConfirmedTerm: 1));
        Assert.Equal(new(Me, Third, 9, 1), leader.Receive(request).SentOne<PeerMessage.ReadIndexReply>());
        leader.Propose("a").Flush().Receive(request);
        Assert.Equal(new(Me, Third, 9, 2, IsUncommitted: true), leader.SentOne<PeerMessage.ReadIndexReply>());
    }

    [Theory]
    [InlineData(0, 3)]
    [InlineData(2, 3)]
    [InlineData(1, 2)]
    [InlineData(1, 4)]
    public void Read_of_a_member_that_makes_no_quorum_in_the_term_needs_a_round(long term, int voters)
    {
        var group = RaftConfiguration.OfVoters(Enumerable.Range(1, voters).Select(static n => new MemberId((ulong)n)));
        var leader = Leading().Do((s, fx) => RaftCore.ConfigurationApplied(s, group, fx));
        leader.Receive(new PeerMessage.RequestReadIndex(Third, Me, 9, term));
        Assert.Empty(leader.Sent<PeerMessage.ReadIndexReply>());
        Assert.NotEmpty(leader.Sent<PeerMessage.Heartbeat>());
    }

    [Fact]
    public void Read_of_a_follower_before_the_first_commit_of_the_term_waits() => Assert.Empty(new CoreMember().Lead()
        .Receive(new PeerMessage.RequestReadIndex(Third, Me, 9, ConfirmedTerm: 1)).Sent<PeerMessage.ReadIndexReply>());

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Read_with_an_uncommitted_index_ends_with_the_commit_or_the_term(bool isCommitted)
    {
        var follower = Read(new CoreMember().Receive(Append(1, 0, 0, commit: 0, Entry(1, 1))).Flush());
        Assert.Equal(1, follower.SentOne<PeerMessage.RequestReadIndex>().ConfirmedTerm);
        Assert.Empty(follower.Receive(new PeerMessage.ReadIndexReply(Second, Me, 9, 1, IsUncommitted: true)).Effects);
        follower.Receive(isCommitted ? NoticeFor(follower) : new PeerMessage.Heartbeat(Third, Me, 2, 0, 0, 0));
        Assert.Equal(isCommitted, Completed(follower) is [1]);
        Assert.Equal(!isCommitted, follower.Effects.OfType<RaftEffect.RefuseRead>().Any());
    }

    [Theory]
    [InlineData(Ticket, Ticket, 2)]
    [InlineData(0, Ticket, 0)]
    [InlineData(Ticket, 0, 0)]
    public void Leader_with_the_highest_id_announces_only_if_both_followers_take_part(long first, long second, int told)
    {
        var leader = new CoreMember(adjust: static settings => settings with { Id = Third, PreVote = false });
        leader.TimeOut().Flush().Receive(new PeerMessage.VoteReply(Second, Third, 1, Granted: true)).Flush();
        foreach (var (follower, ticket) in new[] { (Me, first), (Second, second) })
        {
            leader.Receive(new PeerMessage.AppendReply(follower, Third, 1, Accepted: true, 1, 0, 0));
            leader.Receive(Reply(follower) with { To = Third, Ticket = ticket });
        }

        Assert.Equal(told, Announced(leader.Propose("a").Flush()).Length);
    }

    [Fact]
    public void Learner_gets_no_announcement_because_its_copy_makes_no_quorum()
    {
        var leader = Leading().WithLearner().Accept(Fourth, 1).Receive(Reply(Fourth)).Propose("a").Flush();
        Assert.Equal([Second, Third], leader.Sent<PeerMessage.CommitNotice>().Select(static notice => notice.To));
    }

    [Fact]
    public void Recovering_follower_offers_no_ticket_commits_nothing_early_and_confirms_no_term()
    {
        var follower = new CoreMember().Receive(Append(1, 0, 0, commit: 0, Entry(1, 1))).Flush();
        var beat = new PeerMessage.Heartbeat(Second, Me, 1, 0, 0, 0);
        Assert.Equal(follower.State.Ticket, follower.Receive(beat).SentOne<PeerMessage.HeartbeatReply>().Ticket);
        Assert.Equal(0, follower.Recovering().Receive(beat).SentOne<PeerMessage.HeartbeatReply>().Ticket);
        Assert.Equal(0, follower.Receive(NoticeFor(follower)).State.Log.CommitIndex);
        Assert.Equal(0, Read(follower).SentOne<PeerMessage.RequestReadIndex>().ConfirmedTerm);
    }

    [Fact]
    public void Read_of_a_follower_is_answered_once_and_with_the_commit_index_that_it_needs()
    {
        var request = new PeerMessage.RequestReadIndex(Third, Me, 9, ConfirmedTerm: 1);
        var leader = new CoreMember().LeadOpenly().Accept(Third, 1).Propose("a").Flush().Accept(Second, 2);
        Assert.Equal(
            [new PeerMessage.ReadIndexReply(Me, Third, 9, 2), new PeerMessage.CommitNotice(Me, Third, 1, 2)],
            leader.Receive(request).Sent<PeerMessage>());
        Assert.Single(Leading().Propose("a").Flush().Receive(request).Sent<PeerMessage>());
    }

    [Theory]
    [InlineData(true, 5)]
    [InlineData(false, 0)]
    public void Read_of_a_follower_that_would_wait_for_its_disk_gets_a_round_with_both(bool canLead, int flushTime)
    {
        var leader = Leading().Propose("a").Flush();
        var report = Healthy with { CanLead = canLead, FlushTime = TimeSpan.FromMilliseconds(flushTime) };
        leader.Receive(Reply(Third) with { Report = report, SentAtTicks = leader.State.Now.Ticks });
        leader.Receive(new PeerMessage.RequestReadIndex(Third, Me, 9, ConfirmedTerm: 1));
        Assert.Empty(leader.Sent<PeerMessage.ReadIndexReply>());
        Assert.Equal(2, leader.Sent<PeerMessage.Heartbeat>().Count());
    }

    [Fact]
    public void Read_at_the_leader_does_not_wait_for_a_later_announcement()
        => Assert.Equal([1], Completed(Read(Leading()).Propose("a").Flush().Receive(Reply(Second, round: 1))));

    [Fact]
    public void Read_after_the_commit_of_all_that_was_announced_asks_one_follower()
        => Assert.Single(Read(Leading().Propose("a").Flush().Accept(Second, 2)).Sent<PeerMessage.Heartbeat>());

    private static CoreMember Leading() =>
        new CoreMember().LeadOpenly().Accept(Third, 1).Receive(Reply(Second)).Receive(Reply(Third));

    private static CoreMember Read(CoreMember member) => member.Do(static (s, fx) => RaftCore.ReadIndex(s, 9, fx));

    private static PeerMessage.HeartbeatReply Reply(MemberId from, long round = 0) =>
        new(from, Me, Term: 1, CommitIndex: 1, round, 0, Healthy) { Ticket = Ticket };

    private static PeerMessage.CommitNotice NoticeFor(CoreMember follower) =>
        new(Second, Me, Term: 1, CommitIndex: 0, DurableIndex: 1, follower.State.Ticket);

    private static long[] Announced(CoreMember leader) =>
        [.. leader.Sent<PeerMessage.CommitNotice>().Select(static notice => notice.DurableIndex)];

    private static long[] Completed(CoreMember member) =>
        [.. member.Effects.OfType<RaftEffect.CompleteRead>().Select(static read => read.Index)];
}
