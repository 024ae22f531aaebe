using ActorEtcd.Messages;
using ActorEtcd.Specs.Actors.Apply;
using ActorEtcd.Store;
using Xunit;

namespace ActorEtcd.Specs.Actors.Store;

/// <summary>Operations on the newest revision do not pay for deleted keys.</summary>
public sealed class SkippedTombstonesSpec
{
    private const int Keys = 10_000;
    private const int Survivor = 7_777;

    [Fact]
    public void Visit_that_skips_deleted_keys_reads_only_the_leaf_with_a_live_one()
    {
        var index = new KeyIndex();
        for (var i = 0; i < Keys; i++)
        {
            index.Seek(Key(i).Span);
            index.Insert(Key(i).ToArray(), new RevisionEntry(new Revision(2, i), tombstone: false, default, place: 0));
        }

        foreach (var i in Enumerable.Range(0, Keys).Where(static i => i != Survivor))
        {
            index.Seek(Key(i).Span);
            index.Push(new RevisionEntry(new Revision(3, i), tombstone: true, default, place: 0));
        }

        var visitor = new Recorder([]);
        index.Tree.Visit(KeyBounds.All, ref visitor, skipsDeleted: true);

        Assert.Contains(Key(Survivor), visitor.Keys);
        Assert.InRange(visitor.Keys.Count, 1, TreeNode.Width);
    }

    [Fact]
    public void Live_key_among_deleted_ones_is_read_compared_and_deleted_and_history_stays_readable()
    {
        var applied = new AppliedStore();
        var store = applied.Store;
        store.Txn(new TxnRequest([], [.. Enumerable.Range(0, Keys).Select(static i => new PutRequest(Key(i), "v"))], []));
        var before = store.Publish(1, 1).View;
        store.DeleteRange(new DeleteRangeRequest(Key(0), Key(Survivor)));
        store.DeleteRange(new DeleteRangeRequest(Key(Survivor + 1), Key(Keys)));
        var all = new RangeRequest { Key = Key(0), RangeEnd = Key(Keys) };

        Assert.Single(store.Range(all).Kvs);
        Assert.Equal(Keys, store.Range(all with { Revision = before.Revision }).Kvs.Length);
        Assert.Equal(Keys, before.Range(all).Kvs.Length);
        Assert.True(store.Txn(new TxnRequest([new Compare(CompareResult.Equal, CompareTarget.Version, all.Key, 1, RangeEnd: all.RangeEnd)], [], [])).Succeeded);
        Assert.Equal(1, store.DeleteRange(new DeleteRangeRequest(all.Key, all.RangeEnd)).Deleted);
    }

    private static Bytes Key(int number) => $"{number:D5}";

    private readonly record struct Recorder(List<Bytes> Keys) : IKeyVisitor
    {
        public bool Visit(Bytes key, RevisionNode head)
        {
            Keys.Add(key);
            return true;
        }
    }
}
