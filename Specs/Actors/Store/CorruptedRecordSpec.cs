using System.Collections.Immutable;
using ActorEtcd.Messages;
using ActorEtcd.Specs.Actors.Apply;
using ActorEtcd.Specs.Support;
using ActorEtcd.Store;
using Xunit;
using Xunit.Abstractions;

namespace ActorEtcd.Specs.Actors.Store;

/// <summary>
/// Compares a randomly corrupted store with an intact twin. An operation that reads a corrupt record fails without changing the store,
/// so both behave identically after the repair.
/// </summary>
public sealed class CorruptedRecordSpec(ITestOutputHelper output)
{
    private const int Requests = 400;

    private static readonly StoreSettings Small = new() { SegmentCapacity = 1500 };
    private static readonly RangeRequest Everything = new() { Key = new byte[1], RangeEnd = new byte[1] };

    private readonly RottingStorage _storage = new();
    private int _met;

    [Theory]
    [Seeds(6)]
    public void Request_that_hits_a_corrupt_record_changes_nothing_and_succeeds_after_the_repair(int seed)
    {
        output.WriteLine($"seed {seed}");
        var random = new Random(seed);
        var requests = new RandomRequests(random, keys: 20);
        var rotting = new MvccStore(_storage, new AllLeases(), Small);
        var sound = new MvccStore(new MemorySegmentStorage(), new AllLeases(), Small);
        for (var index = 1; index <= Requests; index++)
        {
            var request = Next(random, requests, sound);
            var expected = Do(sound, request);
            Assert.Equal(expected, DoCorrupted(rotting, request, random, index));
            var view = rotting.Publish(index, 1).View;
            var twin = sound.Publish(index, 1).View;
            Assert.Equal((twin.Revision, twin.HistoryHash, sound.WrittenSum), (view.Revision, view.HistoryHash, rotting.WrittenSum));
            Assert.Equal(Texts(twin.Range(Everything).Kvs), Texts(view.Range(Everything).Kvs));
        }

        Assert.Equal(Drained(sound).HashKv(0), Drained(rotting).HashKv(0));
        output.WriteLine($"{_met} corrupted records were met");
        Assert.True(_met > 10, $"only {_met} corrupted records were met");
    }

    [Fact]
    public void Keys_without_leases_are_listed_without_reading_a_record()
    {
        var store = new MvccStore(_storage, new AllLeases(), Small);
        for (var i = 0; i < 20_000; i++)
        {
            store.Put(Apply.AppliedStore.Put($"key {i % 15_000}", "value"));
        }

        var view = store.Publish(1, 1).View;
        var expected = Texts([.. view.Range(Everything).Kvs.Select(KeyValueEncoding.WithoutValue)]);
        _storage.RotLastRecords();

        Assert.Throws<SegmentCorruptedException>(() => view.Range(Everything));
        Assert.Equal(expected, Texts(view.Range(Everything with { KeysOnly = true }).Kvs));
    }

    [Fact]
    public void Large_delete_that_hits_a_corrupt_record_is_taken_back_and_then_reports_every_key()
    {
        var store = new MvccStore(_storage, new AllLeases(), new StoreSettings { SegmentCapacity = 30_000 });
        string[] keys = [.. Enumerable.Range(0, 3000).Select(static key => $"{key:d4}")];
        Array.ForEach(keys, key => store.Put(Apply.AppliedStore.Put(key, "value")));
        var before = Texts(store.Publish(1, 1).View.Range(Everything).Kvs);
        var txn = new TxnRequest(
            [], [new DeleteRangeRequest("0000", "0002"), new DeleteRangeRequest("0", "9") { PrevKv = true }], []);
        _storage.RotLastRecords();

        Assert.Throws<SegmentCorruptedException>(() => store.Txn(txn));
        _storage.Heal();
        Assert.Empty(store.Changes);
        Assert.Equal(before, Texts(store.Range(Everything).Kvs));

        store.Txn(txn);
        var events = ActorEtcd.Watch.WatchEvents.ByKey(store.Publish(2, 1).Changes);
        Assert.Equal(keys, events.Select(static deleted => deleted.Key.ToString()));
        Assert.Equal(0, store.View.KeyCount);
    }

    [Fact]
    public void Txn_that_is_taken_back_leaves_no_trace_in_the_manifest()
    {
        var store = new MvccStore(_storage, new AllLeases(), Small);
        store.Put(new PutRequest("corrupt", new byte[1000]));
        store.Put(new PutRequest("in the next segment", new byte[1000]));
        var before = store.Capture().Segments.ToArray();
        var txn = new TxnRequest([], [new PutRequest("new", "v"), new RangeRequest { Key = "corrupt" }], []);
        _storage.RotLastRecords();

        Assert.Throws<SegmentCorruptedException>(() => store.Txn(txn));

        Assert.Equal(before, store.Capture().Segments.ToArray());
    }

    [Fact]
    public void Revisions_of_a_source_that_hit_a_corrupt_record_change_nothing_and_are_appended_after_the_repair()
    {
        var source = new MvccStore(new MemorySegmentStorage(), new AllLeases(), Small);
        foreach (var key in (string[])["leased", "fills the segment", "new", "leased"])
        {
            source.Put(new PutRequest(key, new byte[1000], new LeaseId(7)));
        }

        var puts = source.Publish(1, 1).View.Events(2, 5);
        SourceRecord[] records = [.. puts.Select(static put => new SourceRecord(put.Revision, false, put.Record))];
        var standby = new MvccStore(_storage, new AllLeases(), Small);
        Assert.True(standby.TryAppend(records.AsSpan(..2)));
        standby.Publish(1, 1);
        _storage.RotLastRecords();

        Assert.Throws<SegmentCorruptedException>(() => standby.TryAppend(records.AsSpan(2..)));
        Assert.Equal((3, 0), (standby.Revision, standby.Changes.Count));

        _storage.Heal();
        Assert.True(standby.TryAppend(records.AsSpan(2..)));
        Assert.Equal(source.View.HashKv(0), standby.Publish(2, 1).View.HashKv(0));
    }

    private static object Next(Random random, RandomRequests requests, MvccStore store) => random.Next(10) switch
    {
        < 3 => requests.Put(),
        3 => requests.Delete(),
        < 7 => TxnOf(requests, store, random.Next(2, 6)),
        7 => new CompactionRequest(random.NextInt64(Math.Max(1, store.Revision - 30), store.Revision + 1)),
        8 => "compact",
        _ => "rewrite",
    };

    private static TxnRequest TxnOf(RandomRequests requests, MvccStore store, int count) => new(
        [],
        [
            requests.Delete(),
            .. Enumerable.Range(0, count).Select(_ => (RequestOp)requests.Put()).DistinctBy(static put => ((PutRequest)put).Key),
            requests.Range(store.CompactRevision, store.Revision) with { Revision = 0 },
        ],
        []);

    private string DoCorrupted(MvccStore store, object request, Random random, int index)
    {
        var before = (store.Revision, store.WrittenSum, store.Changes.Count);
        for (var rot = random.Next(12); rot > 0; rot--)
        {
            _storage.Rot(random);
        }

        try
        {
            return Do(store, request);
        }
        catch (SegmentCorruptedException corruption)
        {
            _met++;
            Assert.True(corruption.SegmentId > 0, corruption.Message);
            Assert.Equal(before, (store.Revision, store.WrittenSum, store.Changes.Count));
            store.Publish(index - 1, 1);
            _storage.Heal();
            return Do(store, request);
        }
        finally
        {
            _storage.Heal();
        }
    }

    // Slices stop partway at corruption and finish later, so their results are not compared.
    private static string Do(MvccStore store, object request)
    {
        switch (request)
        {
            case PutRequest put:
                return Texts(store.Put(put).PrevKv is { } previous ? [previous] : []);
            case DeleteRangeRequest delete:
                return Texts(store.DeleteRange(delete).PrevKvs);
            case TxnRequest txn:
                return string.Join('|', store.Txn(txn).Responses.Select(static response => response switch
                {
                    RangeResult range => Texts(range.Kvs),
                    DeleteRangeResult deleted => $"{deleted.Deleted} {Texts(deleted.PrevKvs)}",
                    _ => string.Empty,
                }));
            case CompactionRequest compaction:
                return compaction.Revision > store.CompactRevision ? $"{store.Compact(compaction.Revision)}" : "compacted";
            case "compact":
                store.CompactSlice(20);
                return string.Empty;
            default:
                // As in the apply actor, a rewrite begins only after the compaction.
                store.CompactSlice(int.MaxValue);
                store.RewriteSlice(20);
                return string.Empty;
        }
    }

    private static StoreView Drained(MvccStore store)
    {
        store.Compact(store.Revision);
        while (store.CompactSlice(100) || store.RewriteSlice(100))
        {
        }

        return store.Publish(Requests + 1, 1).View;
    }

    private static string Texts(ImmutableArray<ReadOnlyMemory<byte>> records)
        => records.IsDefault ? string.Empty : string.Join(' ', records.Select(static record => Convert.ToHexString(record.Span)));
}
