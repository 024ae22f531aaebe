using System.Collections.Immutable;
using ActorEtcd.Log;
using ActorEtcd.Messages;
using ActorEtcd.Raft;
using Xunit;
using static ActorEtcd.Specs.Actors.Raft.CoreMember;

namespace ActorEtcd.Specs.Actors.Raft;

/// <summary>A follower meets the leader of a quorum that has served after losing data, on the pure core.</summary>
public sealed class HistoryCheckSpec
{
    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void Follower_with_another_command_before_the_entries_of_the_leader_stops_and_keeps_its_log(long commit)
    {
        var leader = new CoreMember(recovered: Log(1, Put(1, 10), Put(2, 21))).Lead();
        var follower = Start(Log(commit, Put(1, 10), Put(2, 20), Put(3, 30))).Receive(Turned(leader.Sent<PeerMessage.AppendEntries>().First()));
        Assert.Equal(2, Assert.Single(Stops(follower)).DiffersAt);
        Assert.Equal((3, 2), (follower.State.Log.LastIndex, follower.State.Log.LastTerm));
        Assert.Empty(follower.Flush().Sent<PeerMessage.AppendReply>());
    }

    [Fact]
    public void Follower_with_another_command_among_the_entries_of_the_leader_stops()
    {
        var follower = Start(Log(3, Put(1, 10), Put(2, 20), Put(3, 30))).Receive(Append(2, 1, 2, 3, Put(2, 20), Put(3, 31)));
        Assert.Equal(3, Assert.Single(Stops(follower)).DiffersAt);
    }

    [Theory]
    [InlineData(20, 21, true)]
    [InlineData(20, 20, false)]
    [InlineData(0, 21, false)]
    [InlineData(20, 0, false)]
    public void Follower_that_started_from_a_checkpoint_stops_only_if_it_ends_with_another_command(ulong own, ulong leaders, bool stops)
    {
        PeerMessage[] offers =
        [
            Append(2, 2, 2, 2) with { PrevRequestId = leaders },
            new PeerMessage.InstallSnapshot(Second, Me, 2, Manifest(2, 2) with { RequestId = leaders }),
        ];
        Assert.All(offers, offer => Assert.Equal(stops, Stops(Start(Log(2) with { Manifest = Manifest(2, 2) with { RequestId = own } }).Receive(offer)).Any()));
    }

    [Fact]
    public void Follower_with_a_no_op_where_the_leader_has_a_command_stops() =>
        Assert.Single(Stops(Start(Log(1, new LogEntry(1, 2, EntryKind.NoOp, default))).Receive(Append(2, 1, 2, 1) with { PrevRequestId = 10 })));

    [Fact]
    public void Follower_accepts_its_command_in_other_bytes_an_entry_without_an_id_and_a_later_term()
    {
        PeerMessage[] offers =
        [
            Append(2, 1, 2, 1, Put(2, 20, "salted again")) with { PrevRequestId = 10 },
            Append(2, 1, 2, 1, Entry(2, 2)),
            Append(2, 3, 2, 1) with { PrevRequestId = 30 },
            Append(3, 1, 2, 1, Put(2, 21) with { Term = 3 }),
        ];
        Assert.All(offers, static offer =>
        {
            var follower = Start(Log(1, Put(1, 10), Put(2, 20), Entry(3, 2))).Receive(offer);
            Assert.Empty(Stops(follower));
            Assert.True(follower.State.VerifiedIndex >= 2);
        });
    }

    [Theory]
    [InlineData(2, false)]
    [InlineData(3, true)]
    public void Checkpoint_is_refused_if_the_leader_had_another_term_at_the_commit_index(long commit, bool stops)
    {
        var leader = new CoreMember(recovered: Log(2, Put(1, 10), Put(2, 20)), adjust: static s => s with { CatchUpEntries = 0 }).LeadOpenly();
        leader.Propose("a", "b").Flush().Accept(Second, 5).Do(static (s, fx) => RaftCore.Applied(s, 5, fx));
        leader.Do(static (s, fx) => RaftCore.CheckpointSaved(s, Manifest(5, 3), fx));
        leader.Receive(new PeerMessage.HeartbeatReply(Third, Me, 3, commit, 0, leader.State.Now.Ticks));

        var follower = Start(Log(commit, Put(1, 10), Put(2, 20), Put(3, 30))).Receive(Turned(leader.SentOne<PeerMessage.InstallSnapshot>()));
        Assert.Equal((stops, !stops), (Stops(follower).Any(), follower.Effects.OfType<RaftEffect.FetchCheckpoint>().Any()));
    }

    [Fact]
    public void Checkpoint_is_fetched_if_the_leader_does_not_know_its_term_at_the_commit_index()
    {
        var offer = new PeerMessage.InstallSnapshot(Second, Me, 3, Manifest(9, 3));
        Assert.All(
            [offer, offer with { TermStarts = [new(8, 3)] }],
            static each => Assert.Single(Start(Log(2, Put(1, 10), Put(2, 20))).Receive(each).Effects.OfType<RaftEffect.FetchCheckpoint>()));
    }

    [Fact]
    public void Term_starts_follow_truncation_and_an_installed_checkpoint()
    {
        var log = new RaftLog(4, 2);
        log.Append([Entry(5, 2), Entry(6, 3), Entry(7, 4)]);
        log.TruncateFrom(6);
        log.Append([Entry(6, 5)]);
        Assert.Equal([new(4, 2), new(6, 5)], log.TermStarts.ToArray());
        log.Reset(9, 6);
        Assert.Equal(new(9, 6), Assert.Single(log.TermStarts));
    }

    private static LogEntry Put(long index, ulong requestId, string value = "v") =>
        new(index, 2, EntryKind.Command, CommandCodec.Encode(requestId, new PutRequest(Bytes.FromUtf8("k"), Bytes.FromUtf8(value), LeaseId.None)));

    private static LogRecovered Log(long commit, params ImmutableArray<LogEntry> entries) => new(2, MemberId.None, null, entries, commit);

    private static PeerMessage Turned(PeerMessage message) => message with { From = Second, To = Me };

    private static CoreMember Start(LogRecovered log) =>
        new(recovered: log, adjust: static settings => settings with { Incarnations = new MemoryIncarnationStore(IncarnationTable.New(1)) });

    private static IEnumerable<RaftEffect.StopForConflict> Stops(CoreMember member) => member.Effects.OfType<RaftEffect.StopForConflict>();
}
