using System.Buffers;
using ActorEtcd.Apply;
using ActorEtcd.Backup;
using ActorEtcd.Log;
using ActorEtcd.Messages;
using ActorEtcd.Specs.Actors.Apply;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace ActorEtcd.Specs.Actors.Backup;

public sealed class BackupFeedSpec
{
    private const int Limit = 8192;

    private readonly FakeTimeProvider _clock = new();
    private readonly BackupFeed _feed;

    public BackupFeedSpec()
    {
        _feed = new BackupFeed(_clock, Limit);
        _feed.Begin(PositionAt(10));
    }

    [Fact]
    public void Full_feed_drops_the_oldest_entries_and_still_knows_their_positions()
    {
        var start = _feed.Last;
        Append(1000);
        Assert.InRange(_feed.BufferedBytes, Limit / 2, Limit);
        Assert.Null(_feed.Read(start, long.MaxValue, int.MaxValue, new ArrayBufferWriter<byte>()));
        Assert.True(_feed.HasPassed(PositionAt(10)) && _feed.HasPassed(PositionAt(11)) && _feed.HasPassed(PositionAt(1010)));
        BackupPosition[] others =
        [
            PositionAt(9), PositionAt(1011), PositionAt(11) with { Term = 2 }, PositionAt(11) with { StoreHash = 0 }, PositionAt(11) with { StateDigest = 0 },
        ];
        Assert.DoesNotContain(others, _feed.HasPassed);
    }

    [Fact]
    public void Login_is_archived_without_its_token()
    {
        var store = new AppliedStore();
        store.Apply(new AuthRequest.UserAdd("root", "JDJhJDA0JGhhc2g="), new AuthRequest.UserGrantRole("root", "root"), new AuthRequest.Enable());
        _feed.Begin(BackupPositions.Of(store.Applier, store.Index, AppliedStore.Term));
        var start = _feed.Last;
        var login = store.EntryOf(new AuthRequest.Authenticate("root", "SecretPrefix"));
        store.Apply(login);

        BackupPositions.Feed(_feed, store.Applier, login, _clock.GetUtcNow(), hasChanged: false, lag: null);

        var output = new ArrayBufferWriter<byte>();
        _feed.Read(start, login.Index, int.MaxValue, output);
        Assert.Equal(new AuthRequest.Authenticate("root", string.Empty), CommandCodec.Decode(output.WrittenMemory[BackupRecord.HeaderSize..]).Command);
        Assert.Equal(start.Position.StateDigest, _feed.Last.Position.StateDigest);
    }

    [Fact]
    public void Entry_larger_than_a_chunk_is_read_whole_between_its_neighbours()
    {
        var start = _feed.Last;
        Append(2);
        Append(1, bytes: 3000);
        Append(2);
        var output = new ArrayBufferWriter<byte>();
        Assert.Equal(PositionAt(14), _feed.Read(start, 14, int.MaxValue, output)?.Position);
        Assert.Equal((4 * BackupRecord.HeaderSize) + 3300, output.WrittenCount);
    }

    [Fact]
    public void Oldest_waiting_write_skips_the_entries_that_may_wait()
    {
        Append(30, isWrite: false);
        Assert.Null(_feed.WaitAfter(10));
        _clock.Advance(TimeSpan.FromSeconds(1));
        Append(1);
        _clock.Advance(TimeSpan.FromSeconds(1));
        Append(30);
        Assert.Equal(TimeSpan.FromSeconds(1), _feed.WaitAfter(10));
    }

    [Fact]
    public void Replaced_state_leaves_nothing_of_the_old_entries()
    {
        Append(5);
        var before = _feed.Last;
        _feed.Begin(PositionAt(20));
        Append(1);
        Assert.False(_feed.HasPassed(before.Position));
        Assert.Null(_feed.Read(before, long.MaxValue, int.MaxValue, new ArrayBufferWriter<byte>()));
    }

    private static BackupPosition PositionAt(long index) => new(index, 1, index, (ulong)index * 7, 1);

    private void Append(int count, int bytes = 100, bool isWrite = true)
    {
        for (var i = 0; i < count; i++)
        {
            var index = _feed.Last.Index + 1;
            _feed.Append(new LogEntry(index, 1, EntryKind.Command, new byte[bytes]), new BackupPoint(PositionAt(index), _clock.GetUtcNow()), isWrite, lag: null);
        }
    }
}
