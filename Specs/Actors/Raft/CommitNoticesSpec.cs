using ActorEtcd.Raft;
using Xunit;
using static ActorEtcd.Specs.Actors.Raft.CoreMember;

namespace ActorEtcd.Specs.Actors.Raft;

public sealed class CommitNoticesSpec
{
    private readonly CoreMember _leader = new CoreMember().LeadOpenly().Accept(Third, 1);

    private MemberId[] Notified => [.. _leader.Sent<PeerMessage.CommitNotice>().Select(static notice => notice.To)];

    [Fact]
    public void Commits_with_pauses_between_them_are_notified_at_once()
    {
        for (var write = 0; write < 3 * CommitPace.MissCost; write++)
        {
            Write(afterMilliseconds: 2);
            Assert.Equal([Second, Third], Notified);
        }
    }

    [Fact]
    public void Commit_in_a_stream_of_writes_is_notified_by_the_next_entries()
    {
        Stream();
        var committed = _leader.State.Log.CommitIndex;

        _leader.Propose("next");

        Assert.Equal([committed, committed], _leader.Sent<PeerMessage.AppendEntries>().Select(static append => append.CommitIndex));
        Assert.Empty(_leader.After(1).Do(RaftCore.Flush).Effects);
    }

    [Fact]
    public void Last_commit_of_a_stream_is_notified_when_its_wait_is_over()
    {
        Stream();

        Assert.Equal([RaftEffect.AwaitEntries.Instance], _leader.After(0.5).Do(RaftCore.Flush).Effects);
        _leader.After(0.5).Do(RaftCore.Flush);

        Assert.Equal([Second, Third], Notified);
    }

    [Fact]
    public void Follower_whose_client_wrote_is_notified_at_once()
    {
        Stream();

        _leader.Receive(new PeerMessage.ForwardProposals(Third, Me, _leader.State.Term, 5, 1, [new byte[1]]));
        Commit();

        Assert.Equal([Third], Notified);
    }

    [Fact]
    public void Follower_whose_client_reads_is_notified_with_the_read_index()
    {
        Stream();

        _leader.Receive(new PeerMessage.RequestReadIndex(Third, Me, 9));
        var round = _leader.Sent<PeerMessage.Heartbeat>().First().ReadRound;
        _leader.Receive(new PeerMessage.HeartbeatReply(Second, Me, _leader.State.Term, 0, round, 0));

        Assert.Equal([Third], Notified);
        Assert.Equal(_leader.SentOne<PeerMessage.ReadIndexReply>().Index, _leader.SentOne<PeerMessage.CommitNotice>().CommitIndex);
    }

    [Fact]
    public void Follower_that_knows_the_awaited_commit_is_not_notified_early()
    {
        Stream();

        _leader.Do(static (s, fx) => CommitNotices.Await(s, Third, s.Log.CommitIndex - 1, fx));

        Assert.Empty(Notified);
    }

    [Fact]
    public void Client_that_awaits_each_event_at_a_follower_is_held_up_once_in_a_hundred_writes()
    {
        var late = 0;
        for (var write = 0; write < 1000; write++)
        {
            Write(afterMilliseconds: 0.2);
            if (Notified.Length == 0)
            {
                late++;
                _leader.After(1).Do(RaftCore.Flush);
            }
        }

        Assert.InRange(late, 1, 10);
    }

    private void Stream()
    {
        for (var write = 0; write < CommitPace.MissCost; write++)
        {
            Write(afterMilliseconds: 0.2);
        }

        Assert.Equal([RaftEffect.AwaitEntries.Instance], _leader.Effects);
    }

    private void Write(double afterMilliseconds)
    {
        _leader.After(afterMilliseconds).Propose("x");
        Commit();
    }

    private void Commit() => _leader.Flush().Accept(Second, _leader.State.Log.LastIndex).Accept(Third, _leader.State.Log.LastIndex).Do(RaftCore.Flush);
}
