using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using ActorEtcd.Apply;
using ActorEtcd.Log;
using ActorEtcd.Messages;
using ActorEtcd.Persistence.Bbolt;
using ActorEtcd.Specs.Actors.Apply;
using ActorEtcd.Store;
using Xunit;

namespace ActorEtcd.Specs.Persistence.Bbolt;

public sealed class EtcdExportSpec
{
    private readonly AppliedStore _applied = new();

    [Fact]
    public void Snapshot_that_is_read_slowly_keeps_no_index_that_the_store_has_replaced()
    {
        var (database, expected, key) = PlanAndDeleteEverything();
        using var blocks = database.Blocks().GetEnumerator();
        List<byte> read = [];
        while (blocks.MoveNext())
        {
            read.AddRange(blocks.Current.Span);
            if (read.Count - blocks.Current.Length < expected.Length / 2 && read.Count >= expected.Length / 2)
            {
                GC.Collect();
                Assert.False(key.IsAlive, "the snapshot keeps the old index in memory");
            }
        }

        Assert.Equal(expected, read);
    }

    // In a frame of its own, whose locals are gone when the garbage is collected.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private (BboltWriter Database, byte[] Content, WeakReference Key) PlanAndDeleteEverything()
    {
        _applied.Apply([.. Enumerable.Range(0, 1500).Select(static put => AppliedStore.Put($"{put % 1000}", "value"))]);
        var view = _applied.Apply(new CompactionRequest(1200)).View;
        var state = new CapturedState(view, _applied.Applier.CaptureState(), RaftConfiguration.Empty);
        var database = BboltWriter.Plan(EtcdExport.Buckets(state, new Version(3, 6)));
        byte[] content = [.. database.Blocks().SelectMany(static block => block.ToArray())];
        var key = new WeakReference(null);
        view.MeasureKeys(new KeyBounds("500", "501"), (own, _) =>
        {
            Assert.True(MemoryMarshal.TryGetArray(own.Memory, out var array));
            key.Target = array.Array;
        });
        Assert.True(key.IsAlive);

        _applied.Apply(new DeleteRangeRequest("0", "a"), AppliedStore.Put("new", "value"));
        _applied.Apply(new CompactionRequest(_applied.Store.Revision));
        while (_applied.Store.CompactSlice(1000) || _applied.Store.RewriteSlice(1000))
        {
        }

        _applied.Apply();
        return (database, content, key);
    }
}
