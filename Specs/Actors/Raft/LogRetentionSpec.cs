using ActorEtcd.Log;
using ActorEtcd.Raft;
using Xunit;
using static ActorEtcd.Specs.Actors.Raft.CoreMember;

namespace ActorEtcd.Specs.Actors.Raft;

public sealed class LogRetentionSpec
{
    private readonly CoreMember _member = new(adjust: static s => s with { ReplicatedBytesMax = 0 });

    private RaftLog Log => _member.State.Log;

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void Leader_keeps_what_the_slowest_member_lacks_and_tells_the_followers(long slowest)
    {
        Replicate(_member, slowest);
        Assert.Equal(slowest, Log.BaseIndex);
        Assert.Equal([slowest, slowest], _member.Sent<PeerMessage.Heartbeat>().Select(static m => m.ReplicatedIndex));
    }

    [Fact]
    public void Small_log_stays_in_memory() => Assert.Equal(0, Replicate(new CoreMember(), 3).State.Log.BaseIndex);

    [Fact]
    public void Follower_that_is_told_too_high_an_index_drops_only_what_it_has_applied_and_flushed()
    {
        var heartbeat = new PeerMessage.Heartbeat(Second, Me, 2, 3, 0, 0, ReplicatedIndex: 99);
        _member.Receive(Append(2, 0, 0, 3, Entry(1, 2), Entry(2, 2), Entry(3, 2))).Do(static (s, fx) => RaftCore.Applied(s, 2, fx));
        Assert.Equal(0, _member.Receive(heartbeat).State.Log.BaseIndex);
        Assert.Equal(2, _member.Flush().Receive(heartbeat).State.Log.BaseIndex);
    }

    [Fact]
    public void Wiped_member_is_sent_the_entries_from_the_WAL_without_a_checkpoint()
    {
        var term = WipeThird();
        var stored = LogRecovered.Nothing with { Entries = [Entry(1, term), Entry(2, term), Entry(3, term)] };
        Assert.Empty(_member.Do((s, fx) => RaftCore.LogRead(s, stored, fx)).Effects);

        _member.Do(RaftCore.HeartbeatTimeout).Receive(new PeerMessage.HeartbeatReply(Third, Me, term, 0, 0, 0));
        Assert.Equal<LogEntry>(stored.Entries, _member.SentOne<PeerMessage.AppendEntries>().Entries);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Wiped_member_of_a_leader_with_an_unusable_WAL_is_sent_only_a_checkpoint_that_covers_the_dropped_entries(bool isTooShort)
    {
        var term = WipeThird();
        var response = new PeerMessage.HeartbeatReply(Third, Me, term, 0, 0, 0);
        _member.Do((s, fx) => RaftCore.LogRead(s, isTooShort ? LogRecovered.Nothing : null, fx));
        Assert.Equal([new RaftEffect.TakeCheckpoint(3)], _member.Effects);
        Assert.Empty(_member.Do((s, fx) => RaftCore.CheckpointSaved(s, Manifest(2, term), fx)).Receive(response).Effects);

        _member.Do((s, fx) => RaftCore.CheckpointSaved(s, Manifest(3, term), fx)).Receive(response);
        Assert.Equal(3, _member.SentOne<PeerMessage.InstallSnapshot>().Manifest.Index);
    }

    private long WipeThird()
    {
        var term = Replicate(_member, 3).State.Term;
        _member.State.Leading!.Find(Third)!.LostLog(Log.LastIndex);
        _member.Receive(new PeerMessage.AppendReply(Third, Me, term, Accepted: false, 3, 0, 0));
        Assert.Equal([RaftEffect.ReadLog.Instance], _member.Effects);
        return term;
    }

    private static CoreMember Replicate(CoreMember leader, long slowest) => leader.LeadOpenly().Propose("a", "b").Flush()
        .Accept(Second, 3).Accept(Third, slowest).Do(static (s, fx) => RaftCore.Applied(s, 3, fx)).Do(RaftCore.HeartbeatTimeout);
}
