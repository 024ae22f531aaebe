using ActorEtcd.Messages;
using ActorEtcd.Persistence.DataDir;
using ActorEtcd.Persistence.Files;
using ActorEtcd.Persistence.Segments;
using ActorEtcd.Specs.Actors.Store;
using ActorEtcd.Specs.Support;
using ActorEtcd.Store;
using Xunit;

namespace ActorEtcd.Specs.Persistence.DataDir;

public sealed class StoreCheckSpec
{
    [Fact]
    public void Store_that_is_read_in_parallel_is_reported_with_its_first_fault()
    {
        using var directory = new TempDir();
        using var data = DataDirectory.Lock(DiskFileSystem.Instance, directory.Path);
        var storage = new FileSegmentStorage(data.SegmentsPath, static _ => { });
        var store = new MvccStore(storage, new AllLeases(), new StoreSettings());
        for (var put = 0; put < 70; put++)
        {
            store.Put(new PutRequest(new byte[1], new byte[1 << 20]));
        }

        store.Publish(1, 1);
        var manifest = storage.Flush(store.Capture());
        string[] files = [.. DataFiles.Segments(data)];
        Assert.Null(StoreCheck.FindCorrupt(data, manifest));

        File.Delete(files[3]);
        Assert.Equal($"segment {files[3]} is missing", StoreCheck.FindCorrupt(data, manifest));

        using (var file = File.OpenHandle(files[1], FileMode.Open, FileAccess.Write, FileShare.ReadWrite))
        {
            RandomAccess.Write(file, "x"u8, 10 << 20);
        }

        Assert.Contains(files[1], StoreCheck.FindCorrupt(data, manifest), StringComparison.Ordinal);
    }
}
