using ActorEtcd.Log;
using ActorEtcd.Raft;
using Xunit;
using static ActorEtcd.Specs.Actors.Raft.CoreMember;

namespace ActorEtcd.Specs.Actors.Raft;

public sealed class WalQueueSpec
{
    private const int WindowBytes = 1 << 20, EntryBytes = WindowBytes / 16, QueuedMax = 64;

    private static readonly string Value = new('x', EntryBytes - Window.EntryOverheadBytes);

    private readonly List<LogEntry> _wal = [];
    private readonly List<RaftEffect> _effects = [];

    private readonly CoreMember _member = new(adjust: static settings => settings with
    {
        WindowBytes = WindowBytes,
        QueueBytes = (QueuedMax * EntryBytes) - WindowBytes,
        ApplyBytesMax = EntryBytes,
        ApplyBatchBytesMax = EntryBytes,
    });

    private RaftLog Log => _member.State.Log;

    [Fact]
    public void Follower_whose_apply_hangs_acknowledges_within_its_memory_until_its_queue_is_full()
    {
        Assert.Equal(QueuedMax, Store(2 * QueuedMax));
        Assert.InRange(Log.SizeBytes, 0, WindowBytes / 2);
    }

    [Fact]
    public void Lagging_follower_offers_a_whole_window_and_cannot_lead()
    {
        Store(32);

        var heartbeat = new PeerMessage.Heartbeat(Second, Me, 1, 32, 0, 0);
        var report = _member.Receive(heartbeat).SentOne<PeerMessage.HeartbeatReply>().Report!;

        Assert.False(report.CanLead);
        var free = WindowBytes - (32 * Window.EntryOverheadBytes);
        Assert.Equal(new Window(WindowBytes, free, 32) { QueueBytes = free + WindowBytes }, report.Window);
    }

    [Fact]
    public void Follower_whose_disk_becomes_full_takes_only_one_more_reserve()
    {
        Store(32);
        _member.State.Flow.SetLacksSpace(true);

        Assert.Equal(4, Store(QueuedMax));
    }

    [Fact]
    public void Entries_that_are_not_durable_stay_in_memory()
    {
        Store(1);
        _member.Receive(Append(1, 1, 1, 40, [.. Enumerable.Range(2, 39).Select(static i => Entry(i, 1, Value))]));

        Assert.Equal(1, Log.DroppedIndex);
    }

    [Fact]
    public void Dropped_entries_are_read_back_and_applied_in_order()
    {
        Store(48);

        while (Log.AppliedIndex < 48)
        {
            Assert.True(Log.ApplyingIndex > Log.AppliedIndex);
            Record(_member.Applied(Log.ApplyingIndex));
            RespondToRead();
        }

        Assert.Equal(_wal, _effects.OfType<RaftEffect.Apply>().SelectMany(static apply => apply.Entries));
    }

    [Fact]
    public void Read_yields_no_entry_that_could_be_replaced_while_it_ran()
    {
        Store(48);
        var dropped = Log.DroppedIndex;
        _member.Applied(Log.ApplyingIndex);
        _wal[(int)dropped] = Entry(dropped + 1, 1, "replaced");

        Respond(new(LogRecovered.Nothing with { Entries = [.. _wal.Skip((int)Log.ApplyingIndex)] }));

        Assert.Equal(_wal.Take((int)dropped), _effects.OfType<RaftEffect.Apply>().SelectMany(static e => e.Entries));
    }

    [Fact]
    public void Dropped_membership_change_still_prevents_a_campaign()
    {
        Store(4);
        _wal.Add(AddsVoter(5, 1));
        _member.Receive(Append(1, 4, 1, 5, _wal[^1])).Flush();
        Store(40);

        Assert.True(Log.DroppedIndex > 5);
        Assert.False(Elections.MayCampaign(_member.State));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Failed_read_is_repeated_later_and_stops_the_node_only_if_the_wal_is_corrupt(bool isCorrupt)
    {
        Store(48);
        _member.Applied(Log.ApplyingIndex);

        Respond(new(null) { IsCorrupt = isCorrupt });

        Assert.Equal(isCorrupt ? [new RaftEffect.StopForUnreadableLog(Log.AppliedIndex)] : [], _member.Effects);
        Assert.Single(_member.After(1000).Flush().Effects.OfType<RaftEffect.ReadEntries>());
    }

    [Fact]
    public void Lagging_leader_sends_a_follower_the_entries_that_only_its_wal_has_and_its_busy_apply_actor_none()
    {
        Store(48);
        var applying = Log.ApplyingIndex;
        _member.After(1000).Lead().Flush();
        _member.Receive(new PeerMessage.AppendReply(Third, Me, 2, Accepted: false, 48, 1, 1));
        Assert.Empty(_member.SentOne<PeerMessage.AppendEntries>().Entries);

        for (long match = 1; match < 49; match = Sent().Last().Index)
        {
            Record(_member.Accept(Third, match));
            RespondToRead();
            Assert.True(Sent().Last().Index > match);
        }

        Assert.Equal(_wal.Skip(1), Sent().SkipLast(1));
        Assert.Equal(applying, Log.ApplyingIndex);

        IEnumerable<LogEntry> Sent() => _effects.OfType<RaftEffect.Send>().Select(static send => send.Message)
            .OfType<PeerMessage.AppendEntries>().SelectMany(static append => append.Entries);
    }

    [Fact]
    public void Checkpoint_takes_the_dropped_entries_that_it_covers_out_of_the_log()
    {
        Store(48);
        var applied = Log.ApplyingIndex;

        _member.Applied(applied).Do((s, fx) => RaftCore.CheckpointSaved(s, Manifest(applied, 1), fx));

        Assert.Equal(applied, Log.BaseIndex);
    }

    [Fact]
    public void Lagging_member_lets_the_others_campaign_first()
    {
        Store(48);

        _member.Do(static (s, fx) => RaftCore.PeerDown(s, Second, fx));

        Assert.Empty(_member.Sent<PeerMessage.RequestPreVote>());
        Assert.NotEmpty(_member.After(100).Do(RaftCore.ElectionTimeout).Sent<PeerMessage.RequestPreVote>());
    }

    /// <returns>How many of these committed entries the member has acknowledged.</returns>
    private int Store(int count)
    {
        for (var stored = 0; stored < count; stored++)
        {
            var entry = Entry(_wal.Count + 1, 1, Value);
            Record(_member.Receive(Append(1, _wal.Count, Math.Min(1, _wal.Count), entry.Index, entry)));
            if (!Record(_member.Flush()).Sent<PeerMessage.AppendReply>().Any())
            {
                return stored;
            }

            _wal.Add(entry);
        }

        return count;
    }

    private CoreMember Record(CoreMember member)
    {
        _effects.AddRange(member.Effects);
        return member;
    }

    private void RespondToRead()
    {
        if (_member.Effects.OfType<RaftEffect.ReadEntries>().SingleOrDefault() is { } read)
        {
            var piece = _wal.Skip((int)read.After).Take((int)(read.BytesMax / EntryBytes));
            Respond(new(LogRecovered.Nothing with { Entries = [.. piece] }));
            RespondToRead();
        }
    }

    private void Respond(LogRead read) => Record(_member.Do((s, fx) => RaftCore.PieceRead(s, read, fx)));
}
