using ActorEtcd.Messages;
using ActorEtcd.Persistence.Segments;
using ActorEtcd.Specs.Actors.Store;
using ActorEtcd.Specs.Support;
using ActorEtcd.Store;
using Xunit;

namespace ActorEtcd.Specs.Persistence.Actors.Store;

public sealed class PurgeSpec
{
    private static readonly string[] Garbage = [.. Enumerable.Repeat("overwritten", 8)];

    [LinuxFact("mapped segments")]
    public void Purge_of_a_tombstone_ends_although_an_older_put_is_compacted_meanwhile()
    {
        using var directory = new TempDir();
        var storage = new FileSegmentStorage(directory.Path);
        var store = new MvccStore(storage, new AllLeases(), new() { SegmentCapacity = 4096, RewriteLiveRatio = 0.01 });
        Put(store, "old", "static").Seal();
        var corrupt = Put(store, "kept", "deleted");
        var tombstone = corrupt.Length;
        store.DeleteRange(new DeleteRangeRequest("deleted"));
        Put(store, "last").Seal();
        Compact(store);
        var info = storage.Flush(store.Capture()).Segments[1];
        Invert((FileSegment)corrupt, tombstone + RecordFrame.HeaderSize);

        Assert.True(store.TryPurge(info.Id, new SegmentRepair(info, storage.ReadDamaged(info)!).Gaps));
        store.RewriteSlice(1);
        Put(store, "old");
        Compact(store);
        while (store.RewriteSlice(1000))
        {
        }

        Assert.DoesNotContain(corrupt, store.Segments);
        var everything = new RangeRequest { Key = new byte[1], RangeEnd = new byte[1] };
        Assert.Equal(4, store.Publish(1, 1).View.Range(everything).Count);
    }

    [LinuxFact("mapped segments")]
    public void Purge_of_a_tombstone_is_refused_once_its_rewrite_has_begun_without_the_older_put()
    {
        using var directory = new TempDir();
        var storage = new FileSegmentStorage(directory.Path);
        var store = new MvccStore(storage, new AllLeases(), new() { SegmentCapacity = 4096 });
        Put(store, "deleted", "a", "b", "c", "d").Seal();
        var corrupt = Put(store, Garbage);
        var tombstone = corrupt.Length;
        store.DeleteRange(new DeleteRangeRequest("deleted"));
        Put(store, "last").Seal();
        Compact(store);
        var info = storage.Flush(store.Capture()).Segments[1];

        store.RewriteSlice(1);
        Invert((FileSegment)corrupt, tombstone + RecordFrame.HeaderSize);

        Assert.False(store.TryPurge(info.Id, new SegmentRepair(info, storage.ReadDamaged(info)!).Gaps));
    }

    [LinuxFact("mapped segments")]
    public void Purge_of_a_tombstone_is_refused_once_its_rewrite_has_copied_the_older_put()
    {
        using var directory = new TempDir();
        var storage = new FileSegmentStorage(directory.Path);
        var store = new MvccStore(storage, new AllLeases(), new() { SegmentCapacity = 4096 });
        Put(store, ["deleted", .. Garbage]).Seal();
        var corrupt = Put(store, Garbage);
        Compact(store);
        var tombstone = corrupt.Length;
        store.DeleteRange(new DeleteRangeRequest("deleted"));
        Put(store, "last").Seal();
        var info = storage.Flush(store.Capture()).Segments[1];

        store.RewriteSlice(1);
        Compact(store);
        Invert((FileSegment)corrupt, tombstone + RecordFrame.HeaderSize);

        Assert.False(store.TryPurge(info.Id, new SegmentRepair(info, storage.ReadDamaged(info)!).Gaps));
    }

    [LinuxFact("mapped segments")]
    public void Purge_is_accepted_for_a_needed_record_that_the_running_rewrite_has_copied()
    {
        using var directory = new TempDir();
        var storage = new FileSegmentStorage(directory.Path);
        var store = new MvccStore(storage, new AllLeases(), new() { SegmentCapacity = 4096 });
        var corrupt = Put(store, "a", "b");
        corrupt.Seal();
        Put(store, "c", "d").Seal();
        var info = storage.Flush(store.Capture()).Segments[0];
        store.BeginDefragment();
        store.RewriteSlice(4);
        Invert((FileSegment)corrupt, Segment.HeaderSize + RecordFrame.HeaderSize);

        Assert.True(store.TryPurge(info.Id, new SegmentRepair(info, storage.ReadDamaged(info)!).Gaps));

        AssertPurged(store, corrupt, keys: 4);
    }

    [LinuxFact("mapped segments")]
    public void Purge_is_accepted_while_a_later_segment_is_rewritten()
    {
        using var directory = new TempDir();
        var storage = new FileSegmentStorage(directory.Path);
        var store = new MvccStore(storage, new AllLeases(), new() { SegmentCapacity = 4096 });
        var corrupt = Put(store, "overwritten", "a", "b", "c", "d");
        corrupt.Seal();
        Put(store, Garbage).Seal();
        Compact(store);
        var info = storage.Flush(store.Capture()).Segments[0];
        store.RewriteSlice(1);
        Invert((FileSegment)corrupt, Segment.HeaderSize + RecordFrame.HeaderSize);

        Assert.True(store.TryPurge(info.Id, new SegmentRepair(info, storage.ReadDamaged(info)!).Gaps));

        AssertPurged(store, corrupt, keys: 5);
    }

    private static void AssertPurged(MvccStore store, Segment corrupt, int keys)
    {
        while (store.RewriteSlice(1000))
        {
        }

        Assert.DoesNotContain(corrupt, store.Segments);
        var everything = new RangeRequest { Key = new byte[1], RangeEnd = new byte[1] };
        Assert.Equal(keys, store.Publish(1, 1).View.Range(everything).Kvs.Length);
    }

    private static Segment Put(MvccStore store, params string[] keys)
    {
        Array.ForEach(keys, key => store.Put(new PutRequest(key, "value")));
        return store.Segments[^1];
    }

    private static void Invert(FileSegment segment, int offset)
    {
        using var file = File.OpenHandle(segment.Path, access: FileAccess.Write, share: FileShare.ReadWrite);
        byte[] inverted = [(byte)~segment.GetSpan()[offset]];
        RandomAccess.Write(file, inverted, offset);
    }

    private static void Compact(MvccStore store)
    {
        store.Compact(store.Revision);
        while (store.CompactSlice(1000))
        {
        }
    }
}
