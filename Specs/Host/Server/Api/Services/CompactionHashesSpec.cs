using ActorEtcd.Host.Server.Api.Services;
using ActorEtcd.Messages;
using ActorEtcd.Specs.Actors.Store;
using ActorEtcd.Store;
using Xunit;

namespace ActorEtcd.Specs.Host.Server.Api.Services;

public sealed class CompactionHashesSpec
{
    private readonly MvccStore _store = new(new MemorySegmentStorage(), new AllLeases(), new StoreSettings { SegmentCapacity = 1000 });
    private readonly RandomRequests _requests = new(new Random(1), keys: 10);

    [Fact]
    public async Task Last_ten_hashes_are_those_from_before_their_compactions_also_within_one_batch()
    {
        var hashes = new CompactionHashes(new ViewSource(_store.View).Held);
        await hashes.FindAsync(0);
        var noted = new List<KvHash>();
        var twin = new MvccStore(new MemorySegmentStorage(), new AllLeases(), new StoreSettings());
        for (int batch = 1; batch <= 6; batch++)
        {
            for (int compaction = 0; compaction < 2; compaction++)
            {
                Write(_store, twin);
                noted.Add(twin.Publish(batch, 1).View.HashKv(twin.Revision - 2));
                Array.ForEach([_store, twin], store => store.Compact(noted[^1].HashRevision));
            }

            hashes.Add(_store.Publish(batch, 1).View);
            _store.CompactSlice(batch * 3);
            await hashes.FindAsync(noted[^1].HashRevision);
        }

        KvHash?[] found = await Task.WhenAll(noted.Select(hash => hashes.FindAsync(hash.HashRevision).AsTask()));
        Assert.Equal([null, null, .. noted[2..].Cast<KvHash?>()], found);
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(long.MaxValue, false, 1)]
    [InlineData(long.MaxValue, true)]
    public async Task Store_that_is_too_large_or_has_lost_the_records_is_not_hashed(
        long liveBytesMax, bool removesRecords, long spareBytes = long.MaxValue)
    {
        var held = new ViewSource(_store.View).Held;
        var hashes = new CompactionHashes(held) { LiveBytesMax = liveBytesMax, SpareBytes = () => spareBytes };
        await hashes.FindAsync(0);
        Write(_store);
        _store.Compact(_store.Revision);
        if (removesRecords)
        {
            _store.CompactSlice(1);
        }

        hashes.Add(_store.Publish(1, 1).View);
        Assert.Null(await hashes.FindAsync(_store.Revision));
    }

    [Fact]
    public async Task Store_whose_hash_nobody_has_asked_for_is_not_hashed()
    {
        var hashes = new CompactionHashes(new ViewSource(_store.View).Held);
        Write(_store);
        _store.Compact(_store.Revision);

        hashes.Add(_store.Publish(1, 1).View);

        Assert.Null(await hashes.FindAsync(_store.Revision));
    }

    private void Write(params MvccStore[] stores)
    {
        for (int i = 0; i < 20; i++)
        {
            var (put, delete) = (new PutRequest(_requests.Key(), _requests.Key()), _requests.Delete());
            Array.ForEach(stores, store => store.Put(put));
            Array.ForEach(i % 5 == 0 ? stores : [], store => store.DeleteRange(delete));
        }
    }
}
