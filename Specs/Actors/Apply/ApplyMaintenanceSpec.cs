using System.Collections.Immutable;
using ActorEtcd.Apply;
using ActorEtcd.Dispatch;
using ActorEtcd.Log;
using ActorEtcd.Messages;
using ActorEtcd.Specs.Support;
using ActorEtcd.Store;
using Akka.Actor;
using Akka.TestKit;
using Xunit;

namespace ActorEtcd.Specs.Actors.Apply;

/// <summary>Rewrites of segments make progress, leave nothing behind, and purge only what is compacted.</summary>
public sealed class ApplyMaintenanceSpec() : LongTimeoutTestKit(VirtualTimeScheduler.Config)
{
    private const int Puts = 40;

    private static readonly string Value = new('v', 500);
    private static readonly ApplySettings Rarely = new(SnapshotCount: 1_000_000);

    private AppliedStore _applied = new();
    private ViewSource _views = null!;
    private IActorRef _apply = ActorRefs.Nobody;
    private long _index;

    [Fact]
    public void Segments_are_rewritten_although_every_batch_brings_a_compaction()
    {
        const int Batches = 50;
        var batches = 0;
        var probe = CreateTestProbe();

        // The next batch is in the mailbox before the next slice is.
        var observer = new OnCompacted(() =>
        {
            if (++batches < Batches)
            {
                OverwriteAndCompact();
            }
            else
            {
                probe.Ref.Tell(_views.Current.Size);
            }
        });
        Start(Rarely with { Compaction = observer });
        OverwriteAndCompact();

        Assert.InRange(probe.ExpectMsg<StoreSize>().TotalBytes, 0, 4 * Puts * Value.Length);
    }

    [Fact]
    public void Quiet_member_that_has_dropped_many_segments_frees_them_with_one_checkpoint()
    {
        Start(Rarely with { CheckpointBytes = Puts * Value.Length / 2 });
        Overwrite();
        EndCheckpoint();
        Compact();

        Tick(ApplySettings.UpkeepInterval);
        Assert.InRange(EndCheckpoint().TotalBytes, 0, Puts * Value.Length / 4);
        ExpectNoCheckpointWithin(TimeSpan.FromMinutes(2));
    }

    [Fact]
    public void Sole_voter_saves_a_finished_compaction_at_most_once_a_minute()
    {
        _applied.Apply(AppliedStore.Put("a", Value));
        var manifest = _applied.Checkpoint() with { Configuration = RaftConfiguration.OfVoters(new MemberId(1)) };
        _applied = new AppliedStore(_applied.Storage, manifest);
        Start(Rarely, manifest);
        ExpectNoCheckpointWithin(TimeSpan.FromMinutes(2));

        Overwrite();
        Compact();
        Tick(ApplySettings.UpkeepInterval);
        Assert.Equal(_views.Current.Revision, EndCheckpoint().CompactRevision);

        Overwrite();
        Compact();
        ExpectNoCheckpointWithin(TimeSpan.FromSeconds(30));
        Tick(TimeSpan.FromSeconds(31));
        Assert.Equal(_views.Current.Revision, EndCheckpoint().CompactRevision);
        ExpectNoCheckpointWithin(TimeSpan.FromMinutes(2));
    }

    [Fact]
    public void Purge_waits_for_the_compaction_and_is_followed_by_a_checkpoint_without_the_segment()
    {
        _applied.Apply([AppliedStore.Put("a", "old"), .. Enumerable.Range(0, Puts).Select(OfOwnKey)]);
        _applied.Apply(AppliedStore.Put("a", "new"));
        var manifest = _applied.Checkpoint();
        var info = manifest.Store.Segments[0];
        var bytes = _applied.Store.Segments[0].GetSpan()[..info.Length].ToArray();
        bytes[Segment.HeaderSize + RecordFrame.HeaderSize] ^= 1;
        var purge = new PurgeSegment(info, new SegmentRepair(info, bytes).Gaps);
        var repair = CreateTestProbe();
        _applied.Apply(new CompactionRequest(_applied.Store.Revision));
        Start(Rarely, manifest with { Index = _applied.Index });

        _apply.Tell(purge, repair);
        Tick(ApplySettings.UpkeepInterval);

        repair.ExpectMsg(new PurgeAccepted(info.Id));
        Tick(ApplySettings.UpkeepInterval);
        Assert.DoesNotContain(EndCheckpoint().Segments, segment => segment.Id == info.Id);
        Assert.Equal(Puts + 1, _views.Current.Records().Count());
        ExpectNoCheckpointWithin(TimeSpan.FromMinutes(2));
    }

    private static PutRequest OfOwnKey(int key) => AppliedStore.Put($"key {key}", Value);

    private void Start(ApplySettings settings, CheckpointManifest? manifest = null)
    {
        manifest ??= new CheckpointManifest(0, 0, RaftConfiguration.Empty, StoreManifest.Empty, Bytes.Empty);
        (_index, _views) = (manifest.Index, new ViewSource(_applied.Store.View));
        var replicated = new ReplicatedSource(_applied.Applier.Members, _applied.Applier.Alarms, _index);
        var listeners = new ApplyListeners(ActorRefs.Nobody, ActorRefs.Nobody, ActorRefs.Nobody, TestActor);
        _apply = Sys.ActorOf(ApplyActor.Props(_applied.Applier, manifest, listeners, _views, replicated, settings));
        Settle();
    }

    private void Overwrite(params RaftCommand[] more) =>
        Commit([.. Enumerable.Repeat(AppliedStore.Put("a", Value), Puts), .. more]);

    private void OverwriteAndCompact() => Overwrite(new CompactionRequest(_applied.Store.Revision + Puts));

    private void Compact()
    {
        Settle();
        Commit([new CompactionRequest(_views.Current.Revision)]);
        Settle();
    }

    private void Commit(RaftCommand[] commands)
    {
        ImmutableArray<LogEntry> entries = [.. commands.Select(command =>
            new LogEntry(++_index, AppliedStore.Term, EntryKind.Command, CommandCodec.Encode((ulong)_index, command)))];
        _apply.Tell(new ApplyCommitted(entries, _index), ActorRefs.Nobody);
    }

    private StoreManifest EndCheckpoint()
    {
        var manifest = ExpectMsg<TakeCheckpoint>().Manifest;
        _apply.Tell(new CheckpointTaken(manifest.Index));
        Settle();
        return manifest.Store;
    }

    private void ExpectNoCheckpointWithin(TimeSpan time)
    {
        Tick(time);
        Assert.False(HasMessages);
    }

    private void Tick(TimeSpan time)
    {
        ((TestScheduler)Sys.Scheduler).Advance(time);
        Settle();
    }

    // Each slice of maintenance is a turn of its own, behind what is in the mailbox already.
    private void Settle()
    {
        for (var turn = 0; turn < 10; turn++)
        {
            var leases = new Pending<ImmutableArray<LeaseId>>();
            _apply.Tell(new ListLeases(leases));
            Assert.True(leases.Completion.AsTask().Wait(TimeSpan.FromSeconds(60)));
        }
    }

    private sealed class OnCompacted(Action ended) : ICompactionObserver
    {
        public void IndexSlice(TimeSpan duration, long changes)
        {
        }

        public void MoveSlice(TimeSpan duration)
        {
        }

        public void Ended(TimeSpan duration, DateTimeOffset at) => ended();
    }
}
