using ActorEtcd.Messages;
using ActorEtcd.Specs.Actors.Store;
using ActorEtcd.Store;

namespace ActorEtcd.Specs.Host.Server.Observability.Usage;

/// <summary>A store in memory to scan.</summary>
internal sealed class UsageStore(int segmentCapacity = 1 << 20)
{
    public MvccStore Store { get; } = new(new MemorySegmentStorage(), new AllLeases(), new StoreSettings { SegmentCapacity = segmentCapacity });

    public StoreView Publish() => Store.Publish(1, 1).View;

    public void Put(string key, int bytes = 10) => Store.Put(new PutRequest(key, new byte[bytes]));

    public void Put(int count, Func<int, string> key, int bytes = 10)
    {
        for (int i = 0; i < count; i++)
        {
            Put(key(i), bytes);
        }
    }
}
