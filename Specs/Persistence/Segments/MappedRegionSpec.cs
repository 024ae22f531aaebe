using ActorEtcd.Messages;
using ActorEtcd.Persistence.Segments;
using ActorEtcd.Specs.Store;
using ActorEtcd.Specs.TestKit;
using ActorEtcd.Store;
using Xunit;

namespace ActorEtcd.Specs.Persistence.Segments;

public sealed class MappedRegionSpec
{
    private static readonly StoreSettings Small = new() { SegmentCapacity = 2000 };

    [Fact]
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
}
