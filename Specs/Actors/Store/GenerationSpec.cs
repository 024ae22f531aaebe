using ActorEtcd.Messages;
using ActorEtcd.Store;
using Xunit;

namespace ActorEtcd.Specs.Actors.Store;

/// <summary>Creation and version of a key, which the index keeps beside its revision as far as they are small.</summary>
public sealed class GenerationSpec
{
    private const long Huge = 1L << 33;

    private static readonly Bytes Key = Bytes.FromUtf8("k");

    [Theory]
    [InlineData(2, 2, 1, 0)]
    [InlineData(9, 4, 3, 5)]
    [InlineData(Huge, 2, 3, 0)]
    [InlineData(Huge + 7, Huge, Huge, 5)]
    public void Recovered_key_is_counted_on_from_its_record(long mod, long created, long version, long lease)
    {
        var storage = new MemorySegmentStorage();
        var import = new StoreImport(storage, new StoreSettings());
        var record = KeyValueEncoding.Encode(Key.Span, created, mod, version, "old"u8, new LeaseId(lease));
        import.Add(new StoreRecord(new Revision(mod, 0), record, IsTombstone: false));
        var store = MvccStore.Recover(storage, new AllLeases(), new StoreSettings(), import.Complete(mod, compactRevision: -1), 1, 1);

        Assert.True(Holds(store, CompareTarget.Create, created));
        Assert.True(Holds(store, CompareTarget.Version, version));
        store.Put(new PutRequest(Key, Bytes.FromUtf8("new")));
        Assert.Equal(lease, store.Changes[0].PreviousLease.Value);
        AssertRecord(store, created, mod + 1, version + 1);

        store.DeleteRange(new DeleteRangeRequest(Key));
        store.Put(new PutRequest(Key, Bytes.FromUtf8("new")));
        AssertRecord(store, mod + 3, mod + 3, version: 1);
    }

    private static bool Holds(MvccStore store, CompareTarget target, long number) =>
        store.Txn(new TxnRequest([new Compare(CompareResult.Equal, target, Key, Number: number)], [], [])).Succeeded;

    private static void AssertRecord(MvccStore store, long created, long mod, long version)
    {
        var kv = KeyValue.Parse(store.Range(new RangeRequest { Key = Key }).Kvs[0].Span);
        Assert.Equal((created, mod, version), (kv.CreateRevision, kv.ModRevision, kv.Version));
    }
}
