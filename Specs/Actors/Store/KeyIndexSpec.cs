using System.Globalization;
using ActorEtcd.Messages;
using ActorEtcd.Specs.Support;
using ActorEtcd.Store;
using Xunit;

namespace ActorEtcd.Specs.Actors.Store;

public class KeyIndexSpec
{
    private static readonly StoreSettings Large = new() { SegmentCapacity = 1 << 20 };
    private static readonly RangeRequest Everything = new() { Key = new byte[1], RangeEnd = new byte[1] };

    [Theory]
    [InlineData(1, 50)]
    [InlineData(2, 2000)]
    [InlineData(3, 20000)]
    public void Counts_and_order_hold_while_keys_come_and_go(int seed, int keys)
    {
        seed = SpecEnvironment.NextSeed(seed);
        var random = new Random(seed);
        var store = new MvccStore(new MemorySegmentStorage(), new AllLeases(), Large);
        var expected = new SortedSet<string>(StringComparer.Ordinal);
        for (var round = 0; round < 20; round++)
        {
            var share = random.NextDouble();
            for (var step = 0; step < keys / 4; step++)
            {
                Change(store, expected, Name(random.Next(keys)), random.NextDouble() < share);
            }

            if (store.Revision > store.CompactRevision)
            {
                store.Compact(store.Revision);
            }

            while (store.CompactSlice(500))
            {
            }

            Check(store.Publish(round, 1).View, [.. expected], random, $"seed {seed}, round {round}");
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Keys_in_order_fill_and_empty_the_tree(bool descending)
    {
        var store = new MvccStore(new MemorySegmentStorage(), new AllLeases(), Large);
        var names = Enumerable.Range(0, 5000).Select(Name).ToList();
        var order = descending ? Enumerable.Reverse(names) : names;
        foreach (var name in order)
        {
            store.Put(new PutRequest(Bytes.FromUtf8(name), Bytes.Empty));
        }

        Check(store.Publish(1, 1).View, names, new Random(1), "full");
        Assert.Equal(5000, store.DeleteRange(new DeleteRangeRequest(new byte[1], new byte[1])).Deleted);
        store.Put(new PutRequest(Bytes.FromUtf8("last"), Bytes.Empty));
        store.Compact(store.Revision);
        while (store.CompactSlice(1))
        {
        }

        Check(store.Publish(2, 1).View, ["last"], new Random(1), "empty");
    }

    [Theory]
    [Seeds(3)]
    public void Old_views_read_as_before_while_leaves_with_histories_split_join_and_forget(int seed)
    {
        var random = new Random(seed);
        var store = new MvccStore(new MemorySegmentStorage(), new AllLeases(), new StoreSettings { SegmentCapacity = 1 << 14 });
        var views = new List<(StoreView View, string Content)>();
        for (var round = 1; round <= 60; round++)
        {
            // A few keys get long histories, many get short ones, and then all but a few go.
            var isGrowing = round % 20 < 14;
            for (var step = 0; step < 250; step++)
            {
                var key = Bytes.FromUtf8(Name(random.Next(4) == 0 ? 100 * random.Next(5) : random.Next(600)));
                if (isGrowing || random.Next(8) == 0)
                {
                    store.Put(new PutRequest(key, Bytes.FromUtf8($"{round}/{step}")));
                }
                else
                {
                    store.DeleteRange(new DeleteRangeRequest(key));
                }
            }

            var view = store.Publish(round, 1).View;
            views.Add((view, ContentOf(view)));
            if (round % 7 == 0)
            {
                store.Compact(store.Revision - random.Next(600));
            }

            while (store.CompactSlice(100) || store.RewriteSlice(100))
            {
                store.Publish(round, 1);
            }
        }

        Assert.All(views, old => Assert.True(old.Content == ContentOf(old.View), $"seed {seed}: the view at {old.View.Revision} changed"));
    }

    [Theory]
    [Seeds(3)]
    public void Counts_and_pages_from_either_end_are_right_at_old_revisions_of_a_deep_tree(int seed)
    {
        const int Keys = 30_000;
        var random = new Random(seed);
        var store = new MvccStore(new MemorySegmentStorage(), new AllLeases(), Large);
        var live = new SortedSet<string>(StringComparer.Ordinal);
        var states = new List<(StoreView View, string[] Keys)>();
        for (var round = 0; round < 12; round++)
        {
            var (start, width) = round == 0 ? (0, Keys) : (random.Next(Keys), 1 << random.Next(13));
            var share = round == 0 ? 1 : random.Next(3) / 2.0;
            foreach (var key in Enumerable.Range(start, width).OrderBy(_ => random.Next()))
            {
                Change(store, live, Name(key), random.NextDouble() < share);
            }

            states.Add((store.Publish(round, 1).View, [.. live]));
            if (round == 8)
            {
                store.Compact(states[4].View.Revision);
                store.CompactSlice(int.MaxValue);
            }
        }

        for (var read = 0; read < 300; read++)
        {
            var at = random.Next(4, states.Count);
            var (from, to) = (Name(random.Next(Keys)), Name(random.Next(Keys)));
            string[] expected = [.. states[at].Keys.Where(
                key => string.CompareOrdinal(key, from) >= 0 && string.CompareOrdinal(key, to) < 0)];
            var order = random.Next(2) == 0 ? SortOrder.Descend : SortOrder.None;
            var request = new RangeRequest { Key = from, RangeEnd = to, Limit = 3, SortOrder = order };

            var reader = states[random.Next(at, states.Count)].View;
            var page = reader.Range(request with { Revision = states[at].View.Revision });

            Assert.Equal((seed, expected.Length, expected.Length > 3), (seed, (int)page.Count, page.More));
            Assert.Equal(
                (order == SortOrder.Descend ? Enumerable.Reverse(expected) : expected).Take(3),
                page.Kvs.Select(static kv => System.Text.Encoding.UTF8.GetString(KeyValue.ParseKey(kv.Span))));
        }
    }

    [Fact]
    public void Old_view_reads_as_before_when_an_unchanged_leaf_takes_in_its_neighbour()
    {
        const int Last = TreeNode.Width * 3 / 2;
        var store = new MvccStore(new MemorySegmentStorage(), new AllLeases(), Large);
        for (var key = 0; key <= Last; key++)
        {
            store.Put(new PutRequest(Name(key), "v"));
        }

        Forget(from: 0, to: TreeNode.Width * 2 / 3);
        var view = store.Publish(1, 1).View;
        var content = ContentOf(view);

        Forget(from: TreeNode.Width, to: Last);

        Assert.Equal(content, ContentOf(view));

        void Forget(int from, int to)
        {
            store.DeleteRange(new DeleteRangeRequest(Name(from), Name(to)));
            store.Put(new PutRequest(Name(Last), "v"));
            store.Compact(store.Revision);
            store.CompactSlice(int.MaxValue);
        }
    }

    [Fact]
    public void Inner_node_that_has_taken_in_its_neighbour_finds_the_child_of_each_key()
    {
        var node = NodeOf("", "a1", "a2");

        node.TakeAll(NodeOf("", "c1", "c2"), "b"u8.ToArray());

        Bytes[] keys = ["a", "a1", "a3", "b", "c1", "d"];
        Assert.Equal([0, 1, 2, 3, 4, 5], keys.Select(key => node.ChildIndex(key.Span)));

        static InnerNode NodeOf(params Bytes[] bounds)
        {
            var inner = new InnerNode(epoch: 1);
            foreach (var bound in bounds)
            {
                inner.Insert(inner.Count, bound.Span.ToArray(), new LeafNode(epoch: 1, new RevisionList()));
            }

            return inner;
        }
    }

    [Fact]
    public void Leaf_whose_keys_come_and_go_drops_their_changes()
    {
        var leaf = new LeafNode(epoch: 1, new RevisionList());
        for (var main = 1; main <= 1000; main++)
        {
            leaf.Insert(0, [1], new RevisionEntry(new Revision(main, 0), tombstone: false, default, place: 0));
            leaf.RemoveAt(0);
        }

        Assert.InRange(leaf.Revisions.Count, 0, RevisionList.ChunkLength);
    }

    [Fact]
    public void Largest_leaf_counts_for_its_copy_through_a_split_a_join_and_a_compaction()
    {
        const int History = 4096;
        var index = new KeyIndex();
        foreach (var key in Enumerable.Range(0, TreeNode.Width))
        {
            Add(key, changes: key is 0 or TreeNode.Width - 1 ? History : 1);
        }

        Assert.Equal(2 * History, CopiedChanges(keys: TreeNode.Width, histories: 2));
        Add(TreeNode.Width, changes: 1);
        Assert.Equal(History, CopiedChanges(keys: TreeNode.Width + 1, histories: 2));
        foreach (var key in Enumerable.Range(1, TreeNode.Width - 2))
        {
            index.Seek([(byte)key]);
            index.Remove();
        }

        Assert.Equal(2 * History, CopiedChanges(keys: 3, histories: 2));
        index.Seek([0]);
        index.KeepNewest(1);
        Assert.Equal(History, CopiedChanges(keys: 3, histories: 1));

        long CopiedChanges(int keys, int histories)
            => (index.MemoryBytes - (keys * MemoryCost.OfNewKey(1)) - (histories * (History - 1) * MemoryCost.Change))
                / MemoryCost.CopiedChange;

        void Add(int key, int changes)
        {
            index.Seek([(byte)key]);
            index.Insert([(byte)key], default);
            for (var change = 1; change < changes; change++)
            {
                index.Push(default);
            }
        }
    }

    [Fact]
    public async Task Readers_see_whole_batches_while_the_writer_continues()
    {
        // Every batch is a transaction that writes the same number to all keys; a compaction and a rewrite run along.
        var storage = new MemorySegmentStorage();
        var store = new MvccStore(storage, new AllLeases(), new StoreSettings { SegmentCapacity = 1 << 16 });
        using var done = new CancellationTokenSource();
        var readers = Enumerable.Range(0, 2).Select(_ => Task.Run(() => ReadUntil(store, done.Token))).ToArray();
        for (var round = 1; round <= 3000; round++)
        {
            var value = Bytes.FromUtf8(round.ToString(CultureInfo.InvariantCulture));
            var puts = Enumerable.Range(0, 40).Select(key => new PutRequest(Bytes.FromUtf8(Name(key)), value));
            store.Txn(new TxnRequest([], [.. puts], []));
            store.Publish(round, 1);
            if (round % 50 == 0)
            {
                store.Compact(store.Revision - 20);
            }

            store.CompactSlice(100);
            store.RewriteSlice(200);
            store.Publish(round, 1);
            if (round % 100 == 0)
            {
                storage.Retain(storage.Flush(store.Capture()));
            }
        }

        await done.CancelAsync();
        var reads = await Task.WhenAll(readers);
        Assert.All(reads, count => Assert.True(count > 0, "a reader never read"));
        Assert.True(storage.Ids.Length < 20, $"{storage.Ids.Length} segments are left after the rewrites");
    }

    [Theory]
    [InlineData(40)]
    [InlineData(1000)]
    public async Task Views_keep_their_counts_while_the_writer_deletes_and_recreates_their_keys(int keys)
    {
        var seed = SpecEnvironment.NextSeed();
        var (writes, reads) = (new Random(seed), new Random(seed + 1));
        var store = new MvccStore(new MemorySegmentStorage(), new AllLeases(), Large);
        var expected = new SortedSet<string>(StringComparer.Ordinal);
        for (var round = 1; round <= 100; round++)
        {
            var (view, names) = (store.Publish(round, 1).View, expected.ToList());
            var writer = Task.Run(Write);
            Check(view, names, reads, $"seed {seed}, during round {round}");
            await writer;
            Check(view, names, reads, $"seed {seed}, after round {round}");
        }

        void Write()
        {
            var share = writes.NextDouble();
            for (var step = 0; step < keys / 4; step++)
            {
                Change(store, expected, Name(writes.Next(keys) * 30000 / keys), writes.NextDouble() < share);
            }

            if (writes.Next(4) == 0 && store.Revision > store.CompactRevision)
            {
                store.Compact(store.Revision);
            }

            store.CompactSlice(keys / 4);
        }
    }

    private static int ReadUntil(MvccStore store, CancellationToken done)
    {
        var random = new Random(5);
        var count = 0;
        while (!done.IsCancellationRequested || count == 0)
        {
            var view = store.View;
            if (view.Revision == 1)
            {
                continue;
            }

            var revision = random.NextInt64(Math.Max(2, view.CompactRevision), view.Revision + 1);
            var result = view.Range(Everything with { Revision = revision });
            Assert.Equal(40, result.Count);
            foreach (var record in result.Kvs)
            {
                var kv = KeyValue.Parse(record.Span);
                Assert.Equal(revision, kv.ModRevision);
                Assert.Equal(revision - 1, long.Parse(kv.Value, CultureInfo.InvariantCulture));
            }

            count++;
        }

        return count;
    }

    // At the newest revision and in the middle of what can be read.
    private static string ContentOf(StoreView view)
    {
        var middle = (Math.Max(1, view.CompactRevision) + view.Revision) / 2;
        var records = view.Range(Everything).Kvs.Concat(view.Range(Everything with { Revision = middle }).Kvs);
        return string.Join(' ', records.Select(static record => Convert.ToHexString(record.Span)));
    }

    private static string Name(int number) => number.ToString("d8", CultureInfo.InvariantCulture);

    private static void Change(MvccStore store, SortedSet<string> expected, string name, bool put)
    {
        if (put)
        {
            store.Put(new PutRequest(Bytes.FromUtf8(name), Bytes.FromUtf8("v")));
            expected.Add(name);
        }
        else
        {
            var result = store.DeleteRange(new DeleteRangeRequest(Bytes.FromUtf8(name)));
            Assert.Equal(expected.Remove(name) ? 1 : 0, result.Deleted);
        }
    }

    private static void Check(StoreView view, List<string> expected, Random random, string where)
    {
        Assert.True(view.KeyCount == expected.Count, $"{where}: {view.KeyCount} keys, should be {expected.Count}");
        var all = view.Range(Everything).Kvs.Select(kv => new Bytes(KeyValue.Parse(kv.Span).Key.ToArray()).ToString());
        Assert.Equal(expected, all);
        for (var sample = 0; sample < 20; sample++)
        {
            var from = Name(random.Next(30000));
            var to = Name(random.Next(30000));
            var count = view.Range(new RangeRequest
            {
                Key = Bytes.FromUtf8(from),
                RangeEnd = Bytes.FromUtf8(to),
                CountOnly = true,
            }).Count;
            var should = expected.Count(name =>
                string.CompareOrdinal(name, from) >= 0 && string.CompareOrdinal(name, to) < 0);
            Assert.True(should == count, $"{where}: {count} keys from {from} to {to}, should be {should}");
        }
    }
}
