using ActorEtcd.Apply;
using ActorEtcd.Checkpoints;
using ActorEtcd.Log;
using ActorEtcd.Messages;
using ActorEtcd.Persistence.Segments;
using ActorEtcd.Specs.Actors.Apply;
using ActorEtcd.Specs.Actors.Store;
using ActorEtcd.Specs.Support;
using ActorEtcd.Store;
using Akka.Actor;
using Xunit;

namespace ActorEtcd.Specs.Persistence.Actors.Checkpoints;

public sealed class SegmentsActorSpec : LongTimeoutTestKit
{
    private static readonly StoreSettings Small = new() { SegmentCapacity = 4000 };
    private static readonly RangeRequest Everything = new() { Key = new byte[1], RangeEnd = new byte[1] };

    private static readonly SegmentTransferSettings Settings = new()
    {
        ChunkBytes = 300,
        Window = 3,
        ReplyTimeout = TimeSpan.FromMilliseconds(200),
        AttemptsMax = 4,
    };

    private readonly string _leaderDirectory = Directory.CreateTempSubdirectory("leader").FullName;
    private readonly string _followerDirectory = Directory.CreateTempSubdirectory("follower").FullName;
    private readonly RegionSweeper _sweeper = new(TimeProvider.System, static () => { });
    private readonly FileSegmentStorage _leader;
    private readonly FileSegmentStorage _follower;
    private readonly MvccStore _store;

    public SegmentsActorSpec()
    {
        _leader = new FileSegmentStorage(_leaderDirectory);

        // A lack of space must not make the sweeper of other specs copy their segments.
        _follower = new FileSegmentStorage(_followerDirectory) { Sweeper = _sweeper };
        _store = new MvccStore(_leader, new AllLeases(), Small);
    }

    [Fact]
    public void Fetched_checkpoint_opens_as_the_same_store()
    {
        var manifest = Checkpoint(puts: 200);
        var fetched = Fetch(manifest, Leader());

        var copy = MvccStore.Recover(_follower, new AllLeases(), Small, fetched.Store, 1, 1);
        Assert.Equal(_store.View.HashKv(0), copy.View.HashKv(0));
        Assert.Equal(Texts(_store.View), Texts(copy.View));
    }

    [Fact]
    public void Large_replicated_state_comes_along_in_chunks()
    {
        var settings = new ApplySettings(SnapshotCount: 1) { StateInlineBytesMax = 10_000, StateSegmentBytes = 2_000 };
        var state = StateSegmentsSpec.Large();
        var manifest = StateSegments.Write(Checkpoint(puts: 20), state, _leader, settings);

        var fetched = Fetch(manifest, Leader());

        var read = StateSegments.Read(fetched, _follower);
        Assert.Equal(ReplicatedStateCodec.Encode(state), ReplicatedStateCodec.Encode(read));
        _follower.DeleteOrphans(fetched.Store);
        Assert.Equal(fetched.Store.AllSegments.Count(), Directory.EnumerateFiles(_followerDirectory).Count());
        MvccStore.Recover(_follower, new AllLeases(), Small, fetched.Store, 1, 1);
    }

    [Fact]
    public void Second_checkpoint_needs_only_what_is_new()
    {
        var source = Leader();
        var first = Fetch(Checkpoint(puts: 200), source);
        MvccStore.Recover(_follower, new AllLeases(), Small, first.Store, 1, 1);

        var counting = ActorOf(Relay.Props(source, drop: static _ => false), "counting");
        var manifest = Checkpoint(puts: 50);
        var second = Fetch(manifest, counting);
        counting.Tell(Relay.Count.Instance);

        // The last segment of the first checkpoint has grown since.
        Assert.Equal(manifest.Store.TotalBytes - first.Store.TotalBytes, ExpectMsg<Requested>().Bytes);
        AssertOpens(second);
    }

    [Fact]
    public void Growing_segment_with_other_records_is_fetched_again_from_its_beginning()
    {
        var own = new MvccStore(_follower, new AllLeases(), Small);
        own.Put(new PutRequest(Bytes.FromUtf8("other"), new byte[50]));
        _follower.Flush(own.Capture());

        AssertOpens(Fetch(Checkpoint(puts: 100), Leader()));
    }

    [Fact]
    public void Late_chunks_are_not_requested_again()
    {
        var manifest = Checkpoint(puts: 100);
        var (source, link) = (Leader(), CreateTestProbe());
        Follower(Settings with { AttemptsMax = int.MaxValue }).Tell(new FetchCheckpoint(manifest, link));
        source.Tell(link.ExpectMsg<PinSegments>(), link.LastSender);
        var window = Enumerable.Range(0, Settings.Window).Select(_ => link.FishForMessage<ReadSegmentChunk>(_ => true));
        List<SegmentMessage> late = [.. window, link.ExpectMsg<PinSegments>(), link.ExpectMsg<PinSegments>()];

        late.ForEach(request => source.Tell(request, link.LastSender));

        var next = link.FishForMessage<ReadSegmentChunk>(_ => true);
        Assert.Equal(Settings.Window * Settings.ChunkBytes, next.Offset);
    }

    [Fact]
    public void Reused_segments_outlast_a_defragmentation_until_the_new_store_has_them()
    {
        var (source, segments) = (Leader(), Follower(Settings));
        var old = Install(segments, Checkpoint(puts: 200), source);
        segments.Tell(new FetchCheckpoint(Checkpoint(puts: 50), source));
        var fetched = ExpectMsg<CheckpointFetched>().Manifest;

        Clean(old);
        _follower.Retain(_follower.Flush(old.Capture()));

        AssertOpens(fetched);
        old.Abandon(fetched.Store);
        End(segments);
        _follower.Retain(fetched.Store);
        Assert.Equal(fetched.Store.Segments.Length, Directory.GetFiles(_followerDirectory).Length);
        Assert.Equal(fetched.Store.TotalBytes, _follower.Usage().Total);
    }

    [Fact]
    public void Segments_that_the_old_store_drops_after_the_new_one_has_opened_them_stay_in_use()
    {
        var (source, segments) = (Leader(), Follower(Settings));
        var old = Install(segments, Checkpoint(puts: 200), source);
        segments.Tell(new FetchCheckpoint(Checkpoint(puts: 50), source));
        var fetched = ExpectMsg<CheckpointFetched>().Manifest;
        AssertOpens(fetched);

        Clean(old);
        old.Abandon(fetched.Store);

        Assert.Equal(fetched.Store.TotalBytes, _follower.Usage().Total);
    }

    [Fact]
    public void Failed_fetch_leaves_no_file_once_it_is_no_longer_needed()
    {
        var segments = FailHalfway(Checkpoint(puts: 100));
        Assert.NotEmpty(Directory.GetFiles(_followerDirectory));

        End(segments);
        Assert.Empty(Directory.GetFiles(_followerDirectory));
    }

    [Fact]
    public void Next_fetch_deletes_the_received_segments_that_it_does_not_need()
    {
        var segments = FailHalfway(Checkpoint(puts: 100));
        Clean(_store);

        segments.Tell(new FetchCheckpoint(Checkpoint(puts: 1), Leader()));

        var fetched = ExpectMsg<CheckpointFetched>().Manifest;
        Assert.Equal(fetched.Store.Segments.Length, Directory.GetFiles(_followerDirectory).Length);
    }

    [Fact]
    public void Fetched_segments_survive_a_stop_because_the_log_may_name_them()
    {
        var segments = Follower(Settings);
        segments.Tell(new FetchCheckpoint(Checkpoint(puts: 100), Leader()));
        var fetched = ExpectMsg<CheckpointFetched>().Manifest;

        Watch(segments);
        Sys.Stop(segments);
        ExpectTerminated(segments);

        AssertOpens(fetched);
    }

    [Fact]
    public void Checkpoint_larger_than_the_free_space_fails_before_any_request()
    {
        var manifest = Checkpoint(puts: 1);
        var huge = manifest.Store.Segments[0] with { Length = int.MaxValue };
        var count = (int)(_follower.FreeBytes(wanted: 0)!.Value / int.MaxValue * 2) + 2;
        var infos = Enumerable.Range(1, count).Select(id => huge with { Id = id });
        var store = manifest.Store with { Segments = [.. infos] };
        var source = CreateTestProbe();

        Follower(Settings).Tell(new FetchCheckpoint(manifest with { Store = store }, source));

        Assert.Equal(FetchFailure.NoSpace, ExpectMsg<CheckpointFetchFailed>().Failure);
        Assert.Empty(source.ExpectMsg<PinSegments>().Segments);
    }

    [LinuxFact("/proc")]
    public void Lack_of_space_frees_the_deleted_segments_that_are_still_mapped()
    {
        var old = Install(Follower(Settings), Checkpoint(puts: 200), Leader());
        Clean(old);
        _follower.Retain(_follower.Flush(old.Capture()));
        bool IsMapped() => File.ReadLines("/proc/self/maps")
            .Where(static line => line.EndsWith("(deleted)", StringComparison.Ordinal))
            .Any(line => line.Contains(_followerDirectory, StringComparison.Ordinal));

        _follower.FreeBytes(wanted: 0);
        Assert.True(IsMapped());
        _follower.FreeBytes(wanted: long.MaxValue);
        Assert.False(IsMapped());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Next_request_for_pins_ends_the_earlier_pins_of_that_peer(bool isEmpty)
    {
        var first = Checkpoint(puts: 100).Store.Segments[0].Id;
        var source = Leader();
        source.Tell(new PinSegments(1, [first]));
        ExpectMsg<SegmentsPinned>();
        Clean(_store);
        var last = Checkpoint(puts: 1).Store.Segments[^1].Id;

        source.Tell(new PinSegments(2, isEmpty ? [] : [last]));
        ExpectMsg<SegmentsPinned>();

        source.Tell(new ReadSegmentChunk(2, first, 0, Segment.HeaderSize));
        ExpectMsg<SegmentUnavailable>();
    }

    [Fact]
    public void Offered_checkpoint_can_be_fetched_after_the_next_one_has_deleted_its_segments()
    {
        var offered = Checkpoint(puts: 100);
        var source = Leader();
        source.Tell(new SegmentsOffered(TestActor.Path.Address, offered.Store));
        source.Tell(new ReadSegmentChunk(1, offered.Store.Segments[0].Id, 0, Segment.HeaderSize));
        ExpectMsg<SegmentChunk>();
        Clean(_store);
        Checkpoint(puts: 1);

        MvccStore.Recover(_follower, new AllLeases(), Small, Fetch(offered, source).Store, 1, 1);
    }

    [Fact]
    public void Sender_asks_to_be_stopped_when_its_peer_is_silent()
    {
        var (parent, peer) = (CreateTestProbe(), new Address("akka", "peer"));
        var settings = Settings with { PinTimeout = TimeSpan.FromMilliseconds(50) };
        var sender = parent.ChildActorOf(SegmentSendActor.Props(_leader, settings, peer));

        sender.Tell(new SegmentsOffered(peer, Checkpoint(puts: 100).Store));

        Assert.Equal(peer, parent.ExpectMsg<SegmentSendActor.Idle>(RemainingOrDefault).Peer);
    }

    [Fact]
    public void Lost_messages_are_asked_for_again()
    {
        var manifest = Checkpoint(puts: 100);
        var random = new Random(3);
        var lossy = ActorOf(Relay.Props(Leader(), drop: _ => random.Next(6) == 0));

        var fetched = Fetch(manifest, lossy);
        Assert.Equal(manifest.Store.Revision, fetched.Store.Revision);
        MvccStore.Recover(_follower, new AllLeases(), Small, fetched.Store, 1, 1);
    }

    [Fact]
    public void Silent_source_fails_the_fetch_and_the_next_one_continues_where_it_stopped()
    {
        var manifest = Checkpoint(puts: 100);
        var source = Leader();
        var received = 0;
        var breaking = ActorOf(Relay.Props(source, drop: m => m is ReadSegmentChunk && ++received > 20));
        var segments = ActorOf(SegmentsActor.Props(_follower, Settings, new ViewSource(_store.View)));

        segments.Tell(new FetchCheckpoint(manifest, breaking));
        var failed = ExpectMsg<CheckpointFetchFailed>();
        Assert.Same(manifest, failed.Manifest);

        var counting = ActorOf(Relay.Props(source, drop: static _ => false));
        segments.Tell(new FetchCheckpoint(manifest, counting));
        ExpectMsg<CheckpointFetched>();
        counting.Tell(Relay.Count.Instance);
        var all = manifest.Store.Segments.Sum(info => (info.Length + Settings.ChunkBytes - 1) / Settings.ChunkBytes);
        Assert.Equal(all - 20, ExpectMsg<Requested>().Chunks);
    }

    [Fact]
    public void Corrupt_segment_at_the_source_is_verified_there_when_the_fetch_is_repeated()
    {
        var manifest = Checkpoint(puts: 200);
        var corrupt = manifest.Store.Segments[1];
        var infos = manifest.Store.Segments.SetItem(1, corrupt with { Crc = ~corrupt.Crc });
        var scrubber = CreateTestProbe();
        Sys.EventStream.Subscribe(scrubber, typeof(VerifySegment));
        var patient = Settings with { ReplyTimeout = TimeSpan.FromHours(1) };
        var segments = ActorOf(SegmentsActor.Props(_follower, patient, new ViewSource(_store.View)));
        var fetch = new FetchCheckpoint(manifest with { Store = manifest.Store with { Segments = infos } }, Leader());

        segments.Tell(fetch);
        ExpectMsg<CheckpointFetchFailed>();
        segments.Tell(fetch);
        ExpectMsg<CheckpointFetchFailed>();

        Assert.Equal(corrupt.Id, scrubber.ExpectMsg<VerifySegment>(RemainingOrDefault).Id);
    }

    [Fact]
    public void Segment_that_is_gone_fails_the_fetch()
    {
        var manifest = Checkpoint(puts: 100);
        var missing = manifest.Store.Segments[0] with { Id = 999, Crc = 1 };
        var store = manifest.Store with { Segments = manifest.Store.Segments.Add(missing) };
        var segments = ActorOf(SegmentsActor.Props(_follower, Settings, new ViewSource(_store.View)));

        segments.Tell(new FetchCheckpoint(manifest with { Store = store }, Leader()));
        Assert.Contains("999", ExpectMsg<CheckpointFetchFailed>().Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void Wrong_bytes_are_not_taken_for_the_segment()
    {
        var manifest = Checkpoint(puts: 100);
        var wrong = manifest.Store.Segments.SetItem(0, manifest.Store.Segments[0] with { Crc = 1 });
        var segments = ActorOf(SegmentsActor.Props(_follower, Settings, new ViewSource(_store.View)));

        segments.Tell(new FetchCheckpoint(
            manifest with { Store = manifest.Store with { Segments = wrong } }, Leader()));
        Assert.Contains("checksum", ExpectMsg<CheckpointFetchFailed>().Reason, StringComparison.Ordinal);
        Assert.Empty(Directory.GetFiles(_followerDirectory));
    }

    [Fact]
    public void Next_segment_is_requested_before_the_last_is_verified_and_fsynced()
    {
        var manifest = Checkpoint(puts: 100);
        var first = manifest.Store.Segments[0] with { Crc = 1 };
        var counting = ActorOf(Relay.Props(Leader(), drop: static _ => false));
        var segments = ActorOf(SegmentsActor.Props(_follower, Settings with { ReplyTimeout = TimeSpan.FromHours(1) }, new ViewSource(_store.View)));

        segments.Tell(new FetchCheckpoint(
            manifest with { Store = manifest.Store with { Segments = manifest.Store.Segments.SetItem(0, first) } }, counting));
        ExpectMsg<CheckpointFetchFailed>();

        counting.Tell(Relay.Count.Instance);
        var chunks = (first.Length + Settings.ChunkBytes - 1) / Settings.ChunkBytes;
        Assert.Equal(chunks + Settings.Window, ExpectMsg<Requested>().Chunks);
    }

    [Theory]
    [InlineData(0, -1, 10)]
    [InlineData(0, 0, 0)]
    [InlineData(0, 0, int.MaxValue)]
    [InlineData(0, int.MaxValue, 10)]
    [InlineData(77, 0, 10)]
    public void Unreasonable_request_is_refused(long segment, int offset, int length)
    {
        var manifest = Checkpoint(puts: 10);
        var id = segment == 0 ? manifest.Store.Segments[0].Id : segment;
        Leader().Tell(new ReadSegmentChunk(5, id, offset, length));
        Assert.Equal(new SegmentUnavailable(5, id), ExpectMsg<SegmentUnavailable>());
    }

    [Fact]
    public void Pinned_segment_is_served_after_it_was_replaced()
    {
        var manifest = Checkpoint(puts: 100);
        var source = Leader();
        var ids = manifest.Store.Segments.Select(info => info.Id).ToList();
        source.Tell(new PinSegments(1, [.. ids]));
        Assert.Empty(ExpectMsg<SegmentsPinned>().Missing);

        _store.Compact(_store.Revision);
        while (_store.CompactSlice(1000) || _store.RewriteSlice(1000))
        {
        }

        Checkpoint(puts: 1);
        Assert.False(_leader.TryGet(ids[0], out _));
        source.Tell(new ReadSegmentChunk(1, ids[0], 0, Segment.HeaderSize));
        Assert.Equal(Segment.Header.ToArray(), ExpectMsg<SegmentChunk>().Bytes.ToArray());
    }

    [Fact]
    public void Messages_survive_the_wire()
    {
        var serializer = new SegmentMessageSerializer((ExtendedActorSystem)Sys);
        SegmentMessage[] messages =
        [
            new PinSegments(1, [3, 4]),
            new SegmentsPinned(2, []),
            new ReadSegmentChunk(3, 4, 5, 6),
            new SegmentChunk(4, 5, 6, new byte[] { 7, 8 }),
            new SegmentUnavailable(5, 6),
            new ReadRecords(6, new Revision(7, -1), new Revision(9, 0), 1000),
            new ReadRecords(6, new Revision(7, 0), new Revision(9, 2), 0),
            new RecordsRead(7, new byte[] { 1 }, IsEnd: true),
            new RecordsRead(8, new byte[] { 2, 3 }, IsEnd: false),
        ];
        foreach (var message in messages)
        {
            var bytes = serializer.ToBinary(message);
            var copy = serializer.FromBinary(bytes, serializer.Manifest(message));
            Assert.Equal(message.GetType(), copy.GetType());
            if (message is ReadRecords)
            {
                Assert.Equal(message, copy);
            }

            Assert.Equal(bytes, serializer.ToBinary(copy));
        }
    }

    protected override void AfterAll()
    {
        base.AfterAll();
        Directory.Delete(_leaderDirectory, recursive: true);
        Directory.Delete(_followerDirectory, recursive: true);
    }

    private static IEnumerable<string> Texts(StoreView view) =>
        view.Range(Everything).Kvs.Select(record => Convert.ToHexString(record.Span));

    private IActorRef Leader() => ActorOf(SegmentsActor.Props(_leader, Settings, new ViewSource(_store.View)));

    private IActorRef Follower(SegmentTransferSettings settings) =>
        ActorOf(SegmentsActor.Props(_follower, settings, new ViewSource(_store.View)));

    private static void Clean(MvccStore store)
    {
        store.Compact(store.Revision);
        store.BeginDefragment();
        while (store.CompactSlice(1000) || store.RewriteSlice(1000))
        {
        }
    }

    private void AssertOpens(CheckpointManifest fetched)
    {
        var copy = MvccStore.Recover(_follower, new AllLeases(), Small, fetched.Store, 1, 1);
        Assert.Equal(Texts(_store.View), Texts(copy.View));
    }

    private MvccStore Install(IActorRef segments, CheckpointManifest manifest, IActorRef source)
    {
        segments.Tell(new FetchCheckpoint(manifest, source));
        var fetched = ExpectMsg<CheckpointFetched>().Manifest;
        var store = MvccStore.Recover(_follower, new AllLeases(), Small, fetched.Store, 1, 1);
        End(segments);
        return store;
    }

    private IActorRef FailHalfway(CheckpointManifest manifest)
    {
        var requests = 0;
        var breaking = ActorOf(Relay.Props(Leader(), drop: m => m is ReadSegmentChunk && ++requests > 20));
        var segments = Follower(Settings);
        segments.Tell(new FetchCheckpoint(manifest, breaking));
        Assert.Equal(FetchFailure.Timeout, ExpectMsg<CheckpointFetchFailed>().Failure);
        return segments;
    }

    private void End(IActorRef segments)
    {
        segments.Tell(EndFetch.Instance);
        segments.Tell(new Identify(null));
        ExpectMsg<ActorIdentity>();
        Sys.ActorSelection(segments, "fetch").Tell(new Identify(null));
        ExpectMsg<ActorIdentity>();
    }

    private CheckpointManifest Checkpoint(int puts)
    {
        for (var put = 0; put < puts; put++)
        {
            _store.Put(new PutRequest(Bytes.FromUtf8($"key{put % 17}"), new byte[50]));
        }

        _store.Publish(1, 1);
        var manifest = _leader.Flush(_store.Capture());
        _leader.Retain(manifest);
        return new CheckpointManifest(puts, 1, RaftConfiguration.Empty, manifest, Bytes.Empty);
    }

    private CheckpointManifest Fetch(CheckpointManifest manifest, IActorRef source)
    {
        ActorOf(SegmentsActor.Props(_follower, Settings, new ViewSource(_store.View))).Tell(new FetchCheckpoint(manifest, source));
        return ExpectMsg<CheckpointFetched>().Manifest;
    }

    private sealed record Requested(int Chunks, long Bytes);

    /// <summary>Passes messages on, loses some, and counts the chunks that were asked for.</summary>
    private sealed class Relay(IActorRef target, Func<object, bool> drop) : UntypedActor
    {
        private Requested _requested = new(0, 0);

        public static Props Props(IActorRef target, Func<object, bool> drop) =>
            global::Akka.Actor.Props.Create(() => new Relay(target, drop));

        protected override void OnReceive(object message)
        {
            if (message is Count)
            {
                Sender.Tell(_requested);
            }
            else if (!drop(message))
            {
                if (message is ReadSegmentChunk read)
                {
                    _requested = new(_requested.Chunks + 1, _requested.Bytes + read.Length);
                }

                target.Forward(message);
            }
        }

        public sealed class Count
        {
            public static readonly Count Instance = new();
        }
    }
}
