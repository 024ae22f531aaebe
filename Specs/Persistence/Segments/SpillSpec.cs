using ActorEtcd.Messages;
using ActorEtcd.Persistence.Segments;
using ActorEtcd.Specs.Actors.Store;
using ActorEtcd.Specs.Support;
using ActorEtcd.Store;
using Xunit;

namespace ActorEtcd.Specs.Persistence.Segments;

public sealed class SpillSpec
{
    [Fact]
    public void Delete_whose_tombstones_fit_in_memory_does_not_wait_for_the_disk()
    {
        using var dir = new TempDir();
        var fsyncs = 0;
        var storage = new FileSegmentStorage(dir.Path, _ => fsyncs++);
        var store = new MvccStore(storage, new AllLeases(), new StoreSettings { SegmentCapacity = 1 << 14 });
        for (var key = 0; key < 2000; key++)
        {
            store.Put(new PutRequest($"{key:d5}", "value"));
        }

        store.DeleteRange(new DeleteRangeRequest("0", "9"));

        Assert.Equal(0, fsyncs);
    }
}
