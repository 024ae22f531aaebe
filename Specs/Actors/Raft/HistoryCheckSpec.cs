using ActorEtcd.Log;
using ActorEtcd.Raft;
using ActorEtcd.Raft.Recovery;
using Xunit;
using static ActorEtcd.Specs.Actors.Raft.CoreMember;

namespace ActorEtcd.Specs.Actors.Raft;

/// <summary>A member meets a peer of another history, on the pure core. Its own entries are all in a checkpoint at index 50.</summary>
public sealed class HistoryCheckSpec
{
    private static readonly Incarnation Own = new(DirectoryId: 1, Recoveries: 0, Starts: 5, Nonce: 50);
    private static readonly Incarnation Peer = new(DirectoryId: 2, Recoveries: 0, Starts: 7, Nonce: 70);
    private static readonly TermStart Shared = new(1, 2, Nonce: 20);
    private static readonly TermStart Latest = new(10, 3, Nonce: 30);

    [Theory]
    [InlineData(90, 10, 3, 30, false)]
    [InlineData(12, 10, 3, 30, false)]
    [InlineData(90, 10, 3, 0, false)]
    [InlineData(9, 10, 4, 40, false)]
    [InlineData(10, 10, 4, 40, true)]
    [InlineData(90, 60, 4, 40, true)]
    [InlineData(90, 10, 3, 31, true)]
    [InlineData(9, 10, 3, 31, true)]
    public void Log_is_of_another_history_if_it_differs_where_both_have_committed_or_in_the_leader_of_a_term(long commit, long index, long term, uint nonce, bool isOther) =>
        Assert.Equal(isOther, Stamp(commit, new(index, term, nonce)).Log!.ConflictsWith(LogSummary.Of(Start().State.Log)));

    [Fact]
    public void Peer_of_another_history_that_saw_a_later_run_starts_no_recovery_and_is_not_recorded()
    {
        var stamp = Stamp(90, Latest with { Nonce = 31 }) with { Receiver = Own with { Starts = 9 } };
        var member = Start().Receive(new PeerMessage.Probe(Second, Me, 90, 3, IsResponse: false) { Stamp = stamp });
        Assert.Contains(new RaftEffect.PeerRejected(Second, Peer, IsMutual: true), member.Effects);
        Assert.Null(member.State.Recovery);
        Assert.Empty(member.State.Incarnations!.Table.Peers);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Peer_of_another_history_that_knows_another_directory_stops_only_one_that_never_met_it(bool hasMet)
    {
        var probe = new PeerMessage.Probe(Second, Me, 90, 3, IsResponse: false) { Stamp = Stamp(90, Latest) };
        var member = hasMet ? Start().Receive(probe) : Start();
        member.Receive(probe with { Stamp = Stamp(90, Latest with { Nonce = 31 }) with { Receiver = Own with { DirectoryId = 9, Recoveries = 1 } } });
        Assert.Equal(!hasMet, Stops(member));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Pair_member_claims_nothing_if_it_starts_beside_another_history(bool wasRecreated)
    {
        var table = IncarnationTable.New(1) with { Own = Own };
        var manifest = Manifest(50, 3) with
        {
            Terms = new([Shared, Latest]),
            Configuration = new PairMember().State.Configuration,
        };
        var member = new PairMember(new(3, MemberId.None, manifest, [], 50), new MemoryIncarnationStore(table));
        var known = wasRecreated ? Own with { DirectoryId = 9 } : Own;
        var stamp = Stamp(90, Latest with { Nonce = 31 }) with { Sender = null, Receiver = known };

        member.Tick(0).Respond(PairMember.OpenAt(1));
        member.Receive(new PeerMessage.Probe(Second, Me, 90, 3, IsResponse: true) { Stamp = stamp });

        Assert.False(member.LosePeer().Tick(20_000).IsClaiming);
    }

    [Fact]
    public void Paused_leader_of_another_history_neither_starts_a_recovery_nor_stops_a_member_with_a_leader()
    {
        var stamp = Stamp(90, Latest with { Nonce = 31 }) with { Receiver = Own with { Starts = 9 } };
        var beat = new PeerMessage.Heartbeat(Third, Me, 3, 90, 0, 0);
        var member = Start().Receive(Append(3, 50, 3, 50)).Receive(beat with { Stamp = stamp with { Log = null, Matched = (2, 20) } });
        Assert.Null(member.State.Recovery);
        Assert.False(member.SentOne<PeerMessage.Probe>().IsResponse);
        Assert.False(Stops(member.Receive(beat with { Stamp = stamp })));
    }

    [Theory]
    [InlineData(3)]
    [InlineData(4)]
    public void Paused_leader_that_has_matched_another_disk_is_not_followed(long term)
    {
        var beat = new PeerMessage.Heartbeat(Third, Me, term, 90, 1, 0) { Stamp = new(Peer, Own) { Matched = (term, 31) } };
        var member = Start().Receive(Append(3, 50, 3, 50)).Receive(beat);
        Assert.Equal((Second, 3), (member.State.Leader, member.State.Term));
        Assert.Empty(member.Sent<PeerMessage.HeartbeatReply>());
    }

    [Theory]
    [InlineData(30, true)]
    [InlineData(31, false)]
    public void Member_without_a_leader_recovers_for_a_paused_leader_only_if_their_histories_agree(uint nonce, bool recovers)
    {
        var append = new PeerMessage.AppendEntries(Third, Me, 4, 90, 4, 90, [], MatchIndex: 90) { Stamp = new(Peer, null) { Matched = (4, 40) } };
        var member = Start().Receive(append);
        Assert.Equal((null, 3), (member.State.Recovery, member.State.Term));
        Assert.False(member.SentOne<PeerMessage.Probe>().IsResponse);

        member.Receive(new PeerMessage.Probe(Third, Me, 90, 4, IsResponse: true) { Stamp = Stamp(90, Latest with { Nonce = nonce }) });
        Assert.Equal(recovers, member.Receive(append).State.Recovery is not null);
    }

    [Theory]
    [InlineData(9)]
    [InlineData(90)]
    public void Candidate_with_a_later_term_of_another_history_gets_no_vote(long commit)
    {
        var request = new PeerMessage.RequestVote(Second, Me, 9, 90, 8, Transfer: false);
        Assert.Equal(Second, Start().After(2500).Receive(request with { Stamp = Stamp(commit, Latest) }).State.Vote);
        Assert.True(Start().After(2500).Receive(request with { Stamp = Stamp(commit, new(10, 8, 80)) }).State.Vote.IsNone);
    }

    [Theory]
    [InlineData(30, false)]
    [InlineData(0, false)]
    [InlineData(31, true)]
    public void Entries_and_checkpoints_stop_a_follower_only_if_another_run_led_its_term(uint nonce, bool stops)
    {
        var follower = Start().Receive(Append(3, 50, 3, 50, Entry(51, 3)) with { Stamp = new(Peer, null) { Matched = (3, nonce) } });
        Assert.Equal((stops, stops ? 50 : 51), (Stops(follower), follower.State.Log.LastIndex));

        follower = Start().Receive(new PeerMessage.InstallSnapshot(Second, Me, 3, Manifest(90, 3)) { Stamp = Stamp(90, Latest with { Nonce = nonce }) });
        Assert.Equal((stops, !stops), (Stops(follower), follower.Effects.OfType<RaftEffect.FetchCheckpoint>().Any()));
    }

    [Fact]
    public void Follower_sends_its_summary_until_it_has_matched_the_leader()
    {
        var (follower, read) = (Start().Receive(new PeerMessage.Heartbeat(Second, Me, 3, 50, 0, 0)), new PeerMessage.RequestReadIndex(Me, Second, 1));
        Assert.NotNull(Stamps.Stamp(follower.State, read).Stamp!.Log);
        Assert.Equal((3, 30u), HistoryCheck.MatchedTerm(follower.Receive(Append(3, 50, 3, 50)).State, read));
    }

    [Fact]
    public void Term_history_follows_truncation_and_an_installed_checkpoint()
    {
        var log = new RaftLog(4, 2);
        log.Append([Entry(5, 2), Entry(6, 3), Entry(7, 4)]);
        log.TruncateFrom(6);
        log.Append([new LogEntry(6, 5, EntryKind.NoOp, TermHistory.Encode(55))]);
        Assert.Equal([new(4, 2), new(6, 5, 55)], log.Terms.Starts.ToArray());
        log.Reset(50, 3, new([Shared, Latest]));
        Assert.Equal([Shared, Latest], log.Terms.Starts.ToArray());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Probe_of_another_history_gets_a_response_unless_it_is_one(bool isResponse)
    {
        var stamp = Stamp(90, Latest with { Nonce = 31 });
        var member = Start().Receive(new PeerMessage.Probe(Second, Me, 90, 3, isResponse) { Stamp = stamp });
        Assert.Equal(!isResponse, member.Sent<PeerMessage.Probe>().Any());
    }

    [Fact]
    public void Term_history_keeps_only_the_latest_terms()
    {
        var terms = Enumerable.Range(1, TermHistory.TermsMax + 1).Aggregate(TermHistory.From(0, 0), static (earlier, n) => earlier.After(Entry(n, n)));
        Assert.Null(terms.At(1));
        Assert.Equal(new TermStart(2, 2), terms.At(2));
    }

    private static IncarnationStamp Stamp(long commit, TermStart latest) => new(Peer, null) { Log = new(commit, new([Shared, latest])) };

    private static CoreMember Start() => new(
        recovered: new(3, MemberId.None, Manifest(50, 3) with { Terms = new([Shared, Latest]) }, [], 50),
        adjust: static settings => settings with { Incarnations = new MemoryIncarnationStore(IncarnationTable.New(1) with { Own = Own }) });

    private static bool Stops(CoreMember member) => member.Effects.OfType<RaftEffect.StopForConflict>().Any();
}
