using ActorEtcd.Apply;
using ActorEtcd.Log;
using ActorEtcd.Messages;
using ActorEtcd.Specs.Actors.Store;
using ActorEtcd.Specs.Support;
using ActorEtcd.Store;
using ActorEtcd.Watch;
using Akka.Actor;
using Akka.TestKit;
using Xunit;

namespace ActorEtcd.Specs.Actors.Apply;

public sealed class ApplyBacklogSpec : LongTimeoutTestKit
{
    private const int ValueBytes = 10_000;

    private static readonly PutRequest Put = AppliedStore.Put("a", new string('x', ValueBytes));

    private readonly ApplySettings _settings = new(SnapshotCount: 1000) { WindowBytes = 10 * ValueBytes };
    private readonly TestProbe _checkpoint;
    private readonly IActorRef _apply;

    public ApplyBacklogSpec()
        : base(VirtualTimeScheduler.Config)
    {
        var applied = new AppliedStore();
        _checkpoint = CreateTestProbe();
        _apply = Start(applied.Applier, new ViewSource(applied.Store.View), ActorRefs.Nobody, _settings);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Entries_that_write_more_than_the_window_wait_for_checkpoints(bool areShort)
    {
        var again = areShort ? AppliedStore.Put("a", "") with { IgnoreValue = true } : Put;
        Commit([Put, .. Enumerable.Repeat(again, 24)]);

        foreach (var index in (long[])[10, 20, 25])
        {
            Assert.Equal(index, ExpectMsg<AppliedTo>().Index);
            Assert.Equal(index, _checkpoint.ExpectMsg<TakeCheckpoint>().Manifest.Index);
            _apply.Tell(new CheckpointTaken(index));
        }

        AwaitAssert(() => Assert.Equal(0, _settings.Progress.BacklogBytes));
    }

    [Fact]
    public void Records_of_short_entries_keep_out_even_small_writes_unless_the_disk_is_full()
    {
        var settings = new ApplySettings(SnapshotCount: 1000) { WindowBytes = 400 * ValueBytes };
        var applier = new AppliedStore().Applier;
        var apply = Start(applier, new ViewSource(applier.Store.View), ActorRefs.Nobody, settings);
        Window Left() => new(settings.WindowBytes, settings.WindowBytes - settings.Progress.BacklogBytes, 0);

        Commit([Put, .. Enumerable.Repeat(AppliedStore.Put("a", "") with { IgnoreValue = true }, 500)], apply);
        var index = ExpectMsg<AppliedTo>().Index;

        Assert.InRange(Left().ProposalBytesMax(isReserved: false), 0, 20);
        Assert.InRange(Left().ProposalBytesMax(isReserved: true), 1000, ValueBytes);

        apply.Tell(new CheckpointFailed(index, "no disk space"));
        Assert.Equal(index, ExpectMsg<AppliedTo>().Index);
        Assert.False(Left().IsDownToReserve);
    }

    [Theory]
    [InlineData(2, 100, false)]
    [InlineData(40, 100, false)]
    [InlineData(40, 60, true)]
    public void Copies_wait_for_the_disk_only_if_they_overflow_the_window(int atOnce, int windowValues, bool spills)
    {
        var storage = new RottingStorage();
        var (apply, _) = StartOn(storage, windowValues);
        var puts = Enumerable.Range(0, 40).Select(static key => Put with { Key = $"{key}" }).ToArray();
        var copies = puts.Select(static put => put with { Value = default, IgnoreValue = true }).Chunk(atOnce);

        Commit([.. puts, .. copies.Select(static chunk => new TxnRequest([], [.. chunk], []))], apply);

        Assert.Equal(40 + (40 / atOnce), ExpectMsg<AppliedTo>().Index);
        Assert.Equal(spills, storage.Spills > 0);
    }

    [Fact]
    public void Failed_checkpoint_behind_a_window_of_puts_lets_only_other_entries_go_on_and_refuses_new_data()
    {
        var again = AppliedStore.Put("a", "") with { IgnoreValue = true };
        Commit([Put, .. Enumerable.Repeat(again, 9), new DeleteRangeRequest("b"), new CompactionRequest(3), again]);
        Assert.Equal(10, ExpectMsg<AppliedTo>().Index);

        _apply.Tell(new CheckpointFailed(10, "no disk space"));

        Assert.Equal(12, ExpectMsg<AppliedTo>().Index);
        Assert.True(_settings.Space.IsFull && _settings.Progress.HasFailed);
    }

    [Fact]
    public void Copies_that_fit_neither_the_window_nor_the_disk_change_nothing_until_there_is_space()
    {
        var storage = new RottingStorage { IsFull = true };
        var (apply, views) = StartOn(storage, windowValues: 60);
        var puts = Enumerable.Range(0, 40).Select(static key => Put with { Key = $"{key}" }).ToArray();
        var copies = puts.Select(static put => put with { Value = default, IgnoreValue = true });

        Commit([.. puts, new TxnRequest([], [.. copies], [])], apply);
        Assert.Equal((40, 41), (ExpectMsg<AppliedTo>().Index, views.Current.Revision));

        storage.IsFull = false;
        apply.Tell(CheckpointNow.Instance);
        apply.Tell(new CheckpointTaken(_checkpoint.ExpectMsg<TakeCheckpoint>().Manifest.Index));

        Assert.Equal((41, 42), (ExpectMsg<AppliedTo>().Index, views.Current.Revision));
        var copied = views.Current.Range(new() { Key = "0", RangeEnd = "a", MinModRevision = 42 });
        Assert.Equal(Enumerable.Repeat(2L, 40), copied.Kvs.Select(static kv => KeyValue.Parse(kv.Span).Version));
    }

    [Fact]
    public void Failed_checkpoint_lets_entries_go_on_behind_any_number_of_tombstones()
    {
        var keys = Enumerable.Range(0, 30).Select(static key => $"{key}".PadRight(ValueBytes)).ToArray();
        Commit([new TxnRequest([], [.. keys.Select(static key => AppliedStore.Put(key, ""))], [])]);
        _apply.Tell(new CheckpointTaken(ExpectMsg<AppliedTo>().Index));
        Commit([new DeleteRangeRequest("0", "a"), AppliedStore.Put("b", ""), new CompactionRequest(3)], firstIndex: 2);
        Assert.Equal(2, ExpectMsg<AppliedTo>().Index);

        _apply.Tell(new CheckpointFailed(2, "no disk space"));

        Assert.Equal(4, ExpectMsg<AppliedTo>().Index);
    }

    [Fact]
    public void Scattered_changes_are_published_before_they_have_copied_most_of_the_index()
    {
        var applied = new AppliedStore();
        var (views, watch) = (new ViewSource(applied.Store.View), CreateTestProbe());
        var apply = Start(applied.Applier, views, watch, _settings with { WindowBytes = 32 << 20 });
        var keys = Enumerable.Range(0, 200_000).Select(static key => AppliedStore.Put($"{key:d6}", ""));
        Commit([new TxnRequest([], [.. keys], [])], apply);
        var before = watch.ExpectMsg<EventsApplied>().View;

        var scattered = Enumerable.Range(0, 4000).Select(static key => AppliedStore.Put($"{key * 50:d6}+", ""));
        Commit([.. scattered], apply, firstIndex: 2);

        var part = watch.ExpectMsg<EventsApplied>().View;
        Assert.InRange(part.Index.BytesReplacedSince(before.Index)!.Value, 1, 5 << 20);
    }

    private (IActorRef Apply, ViewSource Views) StartOn(RottingStorage storage, int windowValues)
    {
        var segments = new StoreSettings { SegmentCapacity = 10 * ValueBytes };
        var applier = new Applier(
            leases => new MvccStore(storage, leases, segments),
            AppliedStore.EmptyState,
            RaftConfiguration.Empty,
            static _ => true);
        var settings = new ApplySettings(SnapshotCount: 1000) { WindowBytes = windowValues * ValueBytes };
        var views = new ViewSource(applier.Store.View);
        return (Start(applier, views, ActorRefs.Nobody, settings), views);
    }

    private IActorRef Start(Applier applier, ViewSource views, IActorRef watch, ApplySettings settings) =>
        Sys.ActorOf(ApplyActor.Props(
            applier,
            new CheckpointManifest(0, 0, RaftConfiguration.Empty, StoreManifest.Empty, Bytes.Empty),
            new ApplyListeners(ActorRefs.Nobody, watch, ActorRefs.Nobody, _checkpoint),
            views,
            new ReplicatedSource(applier.Members, applier.Alarms, 0),
            settings));

    private void Commit(RaftCommand[] commands, IActorRef? apply = null, int firstIndex = 1)
    {
        var entries = commands.Select((command, i) => new LogEntry(
            firstIndex + i, AppliedStore.Term, EntryKind.Command, CommandCodec.Encode((ulong)i + 1, command)));
        (apply ?? _apply).Tell(new ApplyCommitted([.. entries], firstIndex + commands.Length - 1), TestActor);
    }
}
