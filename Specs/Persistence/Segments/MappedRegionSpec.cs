using System.Globalization;
using ActorEtcd.Messages;
using ActorEtcd.Persistence.Platform;
using ActorEtcd.Persistence.Segments;
using ActorEtcd.Specs.Actors.Store;
using ActorEtcd.Specs.Support;
using ActorEtcd.Store;
using Xunit;

namespace ActorEtcd.Specs.Persistence.Segments;

public sealed class MappedRegionSpec
{
    private static readonly StoreSettings Small = new() { SegmentCapacity = 2000 };

    [LinuxFact("/proc")]
    public void Sealed_segment_is_mapped_without_read_ahead_after_a_checkpoint_and_after_a_restart()
    {
        using var dir = new TempDir();
        var storage = new FileSegmentStorage(dir.Path);
        var store = new MvccStore(storage, new AllLeases(), Small);
        for (var put = 0; put < 3; put++)
        {
            store.Put(new PutRequest(new byte[1], new byte[1500]));
        }

        store.Publish(1, 1);
        var manifest = storage.Flush(store.Capture());
        var recovered = MvccStore.Recover(new FileSegmentStorage(dir.Path), new AllLeases(), Small, manifest, 1, 1);

        var lines = File.ReadAllLines("/proc/self/smaps");
        var path = Path.Combine(dir.Path, $"{manifest.Segments[0].Id:x16}.seg");
        var mappings = lines.Index().Where(line => line.Item.EndsWith(path, StringComparison.Ordinal)).ToArray();
        Assert.Equal(2, mappings.Length);

        // The kernel shows MADV_RANDOM as the flag "rr".
        Assert.All(mappings, mapping => Assert.Contains("rr", lines.Skip(mapping.Index).First(static line => line.StartsWith("VmFlags:", StringComparison.Ordinal)).Split(' ')));
        GC.KeepAlive(store);
        GC.KeepAlive(recovered);
    }

    /// <summary>A plain read is the reference, because a file system in memory counts no reads at all.</summary>
    [LinuxFact("/proc")]
    public void Prefetch_of_an_evicted_segment_reads_from_the_disk()
    {
        using var dir = new TempDir();
        var storage = new FileSegmentStorage(dir.Path);
        var store = new MvccStore(storage, new AllLeases(), new StoreSettings { SegmentCapacity = 2_000_000 });
        store.Put(new PutRequest(new byte[1], new byte[1_500_000]));
        store.Put(new PutRequest(new byte[1], new byte[1_500_000]));
        store.Publish(1, 1);
        var info = storage.Flush(store.Capture()).Segments[0];
        Assert.True(storage.TryGet(info.Id, out var segment));
        using var file = File.OpenHandle(Path.Combine(dir.Path, $"{info.Id:x16}.seg"));
        segment.ReleasePages();

        var plain = DiskBytesOf(() => RandomAccess.Read(file, new byte[info.Length], 0));
        var prefetched = DiskBytesOf(() => segment.Prefetch(100, info.Length - 100));

        Assert.InRange(prefetched, plain / 2, long.MaxValue);

        long DiskBytesOf(Action read)
        {
            SystemCalls.DropCache(file);
            var before = DiskBytesOfThread();
            read();
            return DiskBytesOfThread() - before;
        }
    }

    private static long DiskBytesOfThread() => long.Parse(
        File.ReadLines("/proc/thread-self/io").Single(static line => line.StartsWith("read_bytes:", StringComparison.Ordinal)).Split(' ')[1],
        CultureInfo.InvariantCulture);
}
