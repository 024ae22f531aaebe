using System.Collections.Immutable;
using ActorEtcd.Alarms;
using ActorEtcd.Apply;
using ActorEtcd.Dispatch;
using ActorEtcd.Log;
using ActorEtcd.Messages;
using ActorEtcd.Specs.Actors.Apply;
using ActorEtcd.Specs.Actors.Watch;
using ActorEtcd.Specs.Support;
using ActorEtcd.Store;
using ActorEtcd.Watch;
using Akka.Actor;
using Akka.TestKit;
using Xunit;

namespace ActorEtcd.Specs.Actors.Store;

/// <summary>Actors that read a corrupt record notify the scrubber, wait for the repair and resume.</summary>
public sealed class CorruptedRecordActorsSpec : LongTimeoutTestKit
{
    private const int Keys = 40;

    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(60);
    private static readonly MemberId Me = new(1);

    private readonly RottingStorage _storage = new();
    private readonly Applier _applier;
    private readonly ViewSource _views;
    private readonly ReplicatedSource _replicated;
    private readonly TestProbe _scrub;
    private readonly TestProbe _observer;
    private long _index;

    public CorruptedRecordActorsSpec()
        : base(VirtualTimeScheduler.Config)
    {
        var state = AppliedStore.EmptyState;
        _applier = new Applier(
            leases => new MvccStore(_storage, leases, new StoreSettings { SegmentCapacity = 1000 }),
            state,
            RaftConfiguration.Empty,
            static _ => true);
        for (var key = 0; key < Keys; key++)
        {
            _applier.Apply(Entry(Put(key, "old")));
        }

        _views = new ViewSource(_applier.Publish(_index, AppliedStore.Term).View);
        _replicated = new ReplicatedSource(state.Members, state.Alarms, _index);
        _scrub = CreateTestProbe();
        _observer = CreateTestProbe();
        Sys.EventStream.Subscribe(_scrub, typeof(VerifySegment));
        _storage.RotLastRecords();
    }

    [Fact]
    public void Entry_waits_for_the_repair_and_those_behind_it_follow_in_order()
    {
        var manifest = new CheckpointManifest(_index, AppliedStore.Term, RaftConfiguration.Empty, StoreManifest.Empty, Bytes.Empty);
        var others = CreateTestProbe();
        var listeners = new ApplyListeners(_observer, others, others, others);
        var apply = Sys.ActorOf(ApplyActor.Props(_applier, manifest, listeners, _views, _replicated, new ApplySettings(1_000_000)));
        var raft = CreateTestProbe();
        var before = _index;
        var revision = _views.Current.Revision;

        // A transaction, most of which is done when it hits the first corrupt record.
        var txn = new TxnRequest([], [.. Enumerable.Range(0, Keys).Select(static key => (RequestOp)Put(key, "new"))], []);
        apply.Tell(new ApplyCommitted([Entry(Put(Keys, "sound")), Entry(txn)], _index), raft);
        apply.Tell(new ApplyCommitted([Entry(Put(0, "newest"))], _index), raft);
        Assert.True(_scrub.ExpectMsg<VerifySegment>(WaitTimeout).Id > 0);
        Assert.Equal(before + 1, raft.ExpectMsg<AppliedTo>(WaitTimeout).Index);
        Assert.Equal(revision + 1, _views.Current.Revision);
        Assert.Single(_observer.ExpectMsg<BatchApplied>(WaitTimeout).Outcomes);

        Pass(apply, RepairRetryBudget.Interval);
        _scrub.ExpectMsg<VerifySegment>(WaitTimeout);
        _storage.Heal();
        Pass(apply, RepairRetryBudget.Interval);
        raft.FishForMessage<AppliedTo>(applied => applied.Index == before + 3, WaitTimeout);
        Assert.Equal(revision + 3, _views.Current.Revision);
        var outcomes = ReceiveOutcomes(2);
        Assert.All(outcomes, static outcome => Assert.Equal(EtcdError.None, outcome.Error));
        Assert.Equal(Keys + 1, _views.Current.KeyCount);
        Assert.True(_views.Current.TryGet("key/000"u8.ToArray(), 0, out var record));
        Assert.True(KeyValue.Parse(record.Span).Value.SequenceEqual("newest"u8));
    }

    [Fact]
    public void Compaction_continues_where_it_met_the_record()
    {
        var manifest = new CheckpointManifest(_index, AppliedStore.Term, RaftConfiguration.Empty, StoreManifest.Empty, Bytes.Empty);
        var others = CreateTestProbe();
        _storage.Heal();
        var apply = Sys.ActorOf(ApplyActor.Props(
            _applier, manifest, new ApplyListeners(others, others, others, others), _views, _replicated, new ApplySettings(1_000_000)));
        var puts = Enumerable.Range(0, Keys).Where(static key => key % 4 != 0).Select(key => Entry(Put(key, "new"))).ToImmutableArray();
        apply.Tell(new ApplyCommitted(puts, _index), _observer);
        _observer.FishForMessage<AppliedTo>(applied => applied.Index == _index, WaitTimeout);
        _storage.RotLastRecords();
        apply.Tell(new ApplyCommitted([Entry(new CompactionRequest(_views.Current.Revision))], _index), _observer);
        var done = new Pending<bool>();
        apply.Tell(new Defragment(done));
        Assert.True(_scrub.ExpectMsg<VerifySegment>(WaitTimeout).Id > 0);
        Assert.False(done.IsCompleted);

        // Only time uses up the retries, however many requests arrive meanwhile.
        for (var request = 0; request < 2 * RepairRetryBudget.TriesMax; request++)
        {
            apply.Tell(new Defragment(new Pending<bool>()));
            Pass(apply, TimeSpan.Zero);
        }

        _storage.Heal();
        Pass(apply, ApplySettings.UpkeepInterval);
        var taken = others.FishForMessage<TakeCheckpoint>(_ => true, WaitTimeout);
        apply.Tell(new CheckpointTaken(taken.Manifest.Index));
        Assert.True(done.Completion.AsTask().Wait(WaitTimeout), "the defragmentation did not end");
        Assert.Equal(Keys, _views.Current.KeyCount);
    }

    [Fact]
    public void Watcher_gets_the_intact_events_and_after_the_repair_the_rest_once()
    {
        var sink = new RecordingSink();
        var (_, stream) = StartWatching(sink);
        stream.Tell(new CreateWatch(new WatchRange(Bytes.FromUtf8("key/"), Bytes.FromUtf8("key0"))) { StartRevision = 2 });
        _scrub.ExpectMsg<VerifySegment>(WaitTimeout);
        Pass(stream, RepairRetryBudget.Interval);
        _scrub.ExpectMsg<VerifySegment>(WaitTimeout);
        Assert.InRange(sink.Updates.Sum(static update => update.Events.Count), 1, Keys - 1);

        _storage.Heal();
        Pass(stream, RepairRetryBudget.Interval);
        sink.WaitUntil(static updates => updates.Sum(static update => update.Events.Count) >= Keys, "all events");
        var revisions = sink.Updates.SelectMany(static update => update.Events).Select(static e => e.Revision);
        Assert.Equal(Enumerable.Range(2, Keys).Select(static revision => (long)revision), revisions);
    }

    [Fact]
    public void Watcher_gets_the_previous_value_when_the_record_is_repaired()
    {
        var sink = new RecordingSink();
        var (hub, stream) = StartWatching(sink);
        var keys = new WatchRange(Bytes.FromUtf8("key/"), Bytes.FromUtf8("key0"));
        stream.Tell(new CreateWatch(keys) { PrevKv = true });
        sink.WaitFor(static update => update.Created, "the watcher");

        for (var key = 0; key < Keys; key++)
        {
            Assert.Null(_applier.Apply(Entry(Put(key, "new", prevKv: false))));
        }

        var batch = _applier.Publish(_index, AppliedStore.Term);
        _views.Current = batch.View;
        hub.Tell(new EventsApplied(batch.View, batch.Changes));
        _scrub.ExpectMsg<VerifySegment>(WaitTimeout);

        _storage.Heal();
        Pass(stream, RepairRetryBudget.Interval);
        sink.WaitUntil(static updates => updates.Sum(static update => update.Events.Count) >= Keys, "all events");
        var events = sink.Updates.SelectMany(static update => update.Events).ToArray();
        Assert.Equal(Enumerable.Range(Keys + 2, Keys).Select(static revision => (long)revision), events.Select(static e => e.Revision));
        Assert.All(events, static e => Assert.True(KeyValue.Parse(e.PrevKv.Span).Value.SequenceEqual("old"u8)));
    }

    [Fact]
    public void Hash_of_all_keys_is_compared_when_the_record_is_repaired()
    {
        var requests = CreateTestProbe();
        var hashes = _observer.ChildActorOf(HashCheckActor.Props(
            new HashCheckSettings { CheckAtStart = true },
            Me,
            _views,
            _replicated,
            static _ => static _ => null,
            static _ => 0,
            requests,
            new RequestIds(Me, DateTimeOffset.UnixEpoch),
            new HashCheckCounters()));
        requests.ExpectMsg<AwaitRead>(WaitTimeout).Read.TryComplete(true);
        _scrub.ExpectMsg<VerifySegment>(WaitTimeout);
        hashes.Tell(new AskKeyHash(_replicated.Members.ClusterId, 1, _views.Current.Revision), _observer);
        _scrub.ExpectMsg<VerifySegment>(WaitTimeout);
        _observer.ExpectNoMsg(TimeSpan.FromMilliseconds(50));

        _storage.Heal();
        Pass(hashes, RepairRetryBudget.Interval);
        Assert.False(_observer.ExpectMsg<InitialHashCheck>(WaitTimeout).Differs);
        hashes.Tell(new AskKeyHash(_replicated.Members.ClusterId, 2, _views.Current.Revision), _observer);
        Assert.Equal(_views.Current.HashKv(0).Hash, _observer.ExpectMsg<KeyHashReply>(WaitTimeout).Hash);
    }

    // Requesting the previous value forces a read of the previous record.
    private static PutRequest Put(int key, string value, bool prevKv = true) =>
        new(Bytes.FromUtf8($"key/{key:d3}"), Bytes.FromUtf8(value), LeaseId.None, prevKv);

    private (IActorRef Hub, IActorRef Stream) StartWatching(RecordingSink sink)
    {
        var settings = new WatchSettings(TimeSpan.FromMinutes(10), 1 << 20);
        var hub = Sys.ActorOf(WatchHubActor.Props(_views, settings));
        return (hub, Sys.ActorOf(WatchStreamActor.Props(hub, _views, settings, sink)));
    }

    private LogEntry Entry(RaftCommand command)
        => new(++_index, AppliedStore.Term, EntryKind.Command, CommandCodec.Encode((ulong)_index, command));

    private List<Outcome> ReceiveOutcomes(int count)
    {
        var outcomes = new List<Outcome>();
        while (outcomes.Count < count)
        {
            outcomes.AddRange(_observer.FishForMessage<BatchApplied>(_ => true, WaitTimeout).Outcomes);
        }

        return outcomes;
    }

    // The actor notifies the scrubber before it sets its timer, which must be there when time passes.
    private void Pass(IActorRef actor, TimeSpan time)
    {
        actor.Tell(new Identify(null), TestActor);
        ExpectMsg<ActorIdentity>(WaitTimeout);
        ((TestScheduler)Sys.Scheduler).Advance(time);
    }
}
