using ActorEtcd.Messages;
using ActorEtcd.Store;
using Xunit;

namespace ActorEtcd.Specs.Actors.Store;

/// <summary>What repairs, checkpoints and standbys ask of a store. It has three records of one length.</summary>
public sealed class StoredRecordsSpec
{
    private static readonly StoreSettings Settings = new() { SegmentCapacity = 1000 };

    private readonly MemorySegmentStorage _storage = new();
    private readonly MvccStore _store;
    private readonly byte[] _bytes;
    private readonly SegmentInfo _info;

    public StoredRecordsSpec()
    {
        _store = NewStore(_storage);
        Array.ForEach(["a", "b", "c"], key => _store.Put(new PutRequest(key, "value", LeaseId.None)));
        _store.Publish(1, 1);
        var segment = SealFirst(_storage, _store);
        _info = _storage.Flush(_store.Capture()).Segments[0];
        _bytes = segment.GetSpan()[.._info.Length].ToArray();
    }

    private int FrameLength => (_info.Length - Segment.HeaderSize) / 3;

    [Theory]
    [InlineData(0, 1)]
    [InlineData(2, 2)]
    [InlineData(3, 3)]
    public void Frames_for_a_peer_are_those_that_fit_and_at_least_one(int room, int sent)
    {
        var (frames, isEnd) = _store.View.FramesBetween(new Revision(1, 0), new Revision(5, 0), room * FrameLength);
        Assert.Equal((sent * FrameLength, sent == 3), (frames.Length, isEnd));
    }

    [Fact]
    public void Repair_of_one_record_asks_only_for_what_lies_between_its_neighbours()
    {
        var second = Segment.HeaderSize + FrameLength;
        _bytes[second + RecordFrame.HeaderSize] ^= 1;
        var gap = Assert.Single(new SegmentRepair(_info, _bytes).Gaps);
        Assert.Equal(new SegmentGap(second, FrameLength, new Revision(2, 0), new Revision(4, 0)), gap);
    }

    [Fact]
    public void Record_whose_length_is_zeroed_is_corrupt_even_if_its_key_resembles_a_header()
    {
        var storage = new RottingStorage();
        var store = NewStore(storage);
        store.Put(new PutRequest("prefix\u0002\0\0\0\0\0\0\0", new byte[100], LeaseId.None));
        var segment = SealFirst(storage, store);
        segment.GetSpan().Slice(Segment.HeaderSize, sizeof(int)).Clear();
        Assert.Throws<SegmentCorruptedException>(() => segment.CheckFrameLength(Segment.HeaderSize));
    }

    [Fact]
    public void Segment_of_a_peer_is_found_here_only_with_the_same_content()
    {
        Assert.True(_storage.TryFindSame(_info with { Id = 99 }, out _));
        Assert.False(_storage.TryFindSame(_info with { Crc = ~_info.Crc }, out _));
    }

    [Theory]
    [InlineData("a", false)]
    [InlineData("b", true)]
    [InlineData("c", false)]
    [InlineData("absent", false)]
    public void Key_is_deleted_last_only_by_the_newest_revision(string key, bool isDeletedLast)
    {
        _store.DeleteRange(new DeleteRangeRequest("a"));
        _store.DeleteRange(new DeleteRangeRequest("b"));
        Assert.Equal(isDeletedLast, _store.Publish(2, 1).View.IsDeletedLast(key));
    }

    [Fact]
    public void Staged_keys_that_are_new_leave_nothing_to_compact()
    {
        var copy = NewStore(new MemorySegmentStorage());
        copy.Stage([.. _store.View.Events(2, 4).Select(put => new SourceRecord(put.Revision, false, put.Record))]);
        copy.CommitStaged(revision: 4, compactRevision: 4, static (_, _, _) => { });
        Assert.Equal((4, false), (copy.Revision, copy.IsCompacting));
    }

    [Fact]
    public void Overwritten_record_is_measured_until_a_compaction_also_after_a_restart()
    {
        _store.Put(new PutRequest("a", "again", LeaseId.None));
        var manifest = _storage.Flush(_store.Capture());
        var store = MvccStore.Recover(_storage.Crash(), new AllLeases(), Settings, manifest, 2, 1);
        static (long Records, long IndexBytes) SizeOf(StoreView view)
            => (view.MeasureKeys(new KeyBounds("a", "z"), static (_, _) => { }), view.IndexBytes);
        var keyBytes = 3 * MemoryCost.OfNewKey(1);
        Assert.Equal((4, keyBytes + MemoryCost.Change), SizeOf(store.View));

        store.Compact(store.Revision);
        Assert.Equal(store.Revision, store.Publish(3, 1).View.NewCompactions.Single().Revision);
        store.CompactSlice(100);
        Assert.Equal((3, keyBytes), SizeOf(store.Publish(3, 1).View));
    }

    [Fact]
    public void Staged_commit_at_the_current_revision_reports_no_change()
    {
        _store.CommitStaged(_store.Revision, _store.Revision, static (_, _, _) => { });
        Assert.Empty(_store.Changes);
    }

    [Fact]
    public void Hash_of_compacted_keys_takes_one_cursor_of_memory_for_each()
    {
        const int Keys = 17_000;
        var store = new MvccStore(new MemorySegmentStorage(), new AllLeases(), new StoreSettings());
        for (var key = 0; key < Keys; key++)
        {
            store.Put(new PutRequest($"{key}", "value", LeaseId.None));
        }

        store.Compact(store.Revision);
        var view = store.Publish(1, 1).View;
        var before = GC.GetAllocatedBytesForCurrentThread();
        view.HashKv(0);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, Keys * 32);
    }

    private static MvccStore NewStore(ISegmentStorage storage) => new(storage, new AllLeases(), Settings);

    private static Segment SealFirst(ISegmentStorage storage, MvccStore store)
    {
        Assert.True(storage.TryGet(store.Capture().Segments[0].Id, out var segment));
        segment.Seal();
        return segment;
    }
}
