using System.Diagnostics.CodeAnalysis;
using ActorEtcd.Alarms;
using ActorEtcd.Apply;
using ActorEtcd.Specs.Support;
using ActorEtcd.Store;
using Akka.Actor;
using Akka.TestKit;
using Xunit;

namespace ActorEtcd.Specs.Actors.Alarms;

public sealed class ScrubActorSpec : LongTimeoutTestKit
{
    private readonly HashCheckCounters _counters = new();
    private readonly ScriptedStorage _storage = new();
    private readonly TestProbe _asker;
    private readonly IActorRef _parent;
    public ScrubActorSpec()
        : base(VirtualTimeScheduler.Config)
    {
        var scrub = ScrubActor.Props(_storage, bytesPerSecond: 1000, _counters);
        var observer = TestActor;
        _asker = CreateTestProbe();
        _parent = Sys.ActorOf(Props.Create(() => new Parent(scrub, observer)));
        Settle();
    }

    [Fact]
    public void Segment_that_cannot_be_read_just_now_is_skipped_and_read_in_the_next_round()
    {
        _storage.Fail(2, new SegmentUnreadableException(2, "2", new IOException("too many open files")));
        Await(() => _storage.Asked.Count >= 4);
        _storage.Fail(2, null);
        Await(() => _storage.Asked.Count >= 8);

        Assert.Equal([0, 1, 2, 3, 0, 1, 2, 3], _storage.Asked.Take(8));
        Assert.Equal(5 * ScriptedStorage.SegmentBytes, _counters.VerifiedBytes);
        ExpectNoMsg(TimeSpan.FromMilliseconds(30));
    }

    [Theory]
    [InlineData(true, 2)]
    [InlineData(false, 1)]
    public void Scrubber_with_unverified_segments_reads_eight_times_as_fast(bool hasUnverified, int verified)
    {
        _storage.HasUnverified = hasUnverified;
        Await(() => _storage.Asked.Count == 1);
        ((TestScheduler)Sys.Scheduler).Advance(TimeSpan.FromMilliseconds(125));
        Settle();

        Assert.Equal(verified, _storage.Asked.Count);
    }

    [Fact]
    public void Corrupt_segment_is_reported_to_the_parent()
    {
        _storage.Fail(2, new SegmentCorruptedException("2", 17, "checksum"));
        Await(() => _storage.Asked.Count >= 2);
        Assert.Contains("17", ExpectMsg<StateCorrupted>().Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void Segment_that_a_read_found_corrupt_is_verified_at_once_and_only_once_while_it_is_repaired()
    {
        _storage.Fail(3, new SegmentCorruptedException("3", 17, "checksum"));
        for (var asked = 0; asked < 3; asked++)
        {
            Sys.ActorSelection(_parent.Path / "*").Tell(new VerifySegment(3));
        }

        Assert.Contains("17", ExpectMsg<StateCorrupted>().Reason, StringComparison.Ordinal);
        Settle();
        Assert.Equal([2], _storage.Asked);
        ExpectNoMsg(TimeSpan.FromMilliseconds(30));
    }

    [Fact]
    public void Old_segments_are_verified_again_although_new_ones_come_faster_than_the_scrubber_reads()
    {
        _storage.GrowsBy = 2;
        Await(() => _storage.Asked.Count >= 5);

        Assert.Equal([0, 1, 2, 0, 1], _storage.Asked.Take(5));
    }

    [Fact]
    public void Segment_that_is_verified_on_request_leaves_the_pass_where_it_was()
    {
        Await(() => _storage.Asked.Count == 1);
        Sys.ActorSelection(_parent.Path / "*").Tell(new VerifySegment(3));
        Settle();
        Await(() => _storage.Asked.Count >= 4);

        Assert.Equal([0, 2, 1, 2], _storage.Asked.Take(4));
    }

    [Fact]
    public void Pass_goes_on_behind_a_segment_that_is_being_purged()
    {
        var info = SegmentInfos.Of(new MemorySegment(2, ScriptedStorage.SegmentBytes), crc: 0);
        _storage.Fail(2, new SegmentCorruptedException("2", 17, "checksum") { Info = info });
        Await(() => _storage.Asked.Count >= 2);
        Assert.True(ExpectMsg<StateCorrupted>().IsScrubbed);
        Sys.ActorSelection(_parent.Path / "*").Tell(new PurgeAccepted(2));
        Await(() => _storage.Asked.Count >= 3);

        Assert.Equal([0, 1, 2], _storage.Asked.Take(3));
    }

    // Virtual time: each step must find the timer of the last one started.
    private void Await(Func<bool> condition)
    {
        for (var step = 0; !condition(); step++)
        {
            Assert.True(step < 100, $"after {step} s of virtual time it was asked for {string.Join(", ", _storage.Asked)}");
            ((TestScheduler)Sys.Scheduler).Advance(TimeSpan.FromSeconds(1));
            Settle();
        }
    }

    // Every actor responds to this message. Ask the parent first, so that its child exists.
    private void Settle()
    {
        _parent.Tell(new Identify(null), _asker);
        _asker.ExpectMsg<ActorIdentity>();
        Sys.ActorSelection(_parent.Path / "*").Tell(new Identify(null), _asker);
        _asker.ExpectMsg<ActorIdentity>();
    }

    private sealed class Parent : UntypedActor
    {
        private readonly IActorRef _observer;

        public Parent(Props child, IActorRef observer)
        {
            _observer = observer;
            Context.ActorOf(child);
        }

        protected override void OnReceive(object message) => _observer.Tell(message);
    }

    /// <summary>Three sealed segments at first, of which one may fail.</summary>
    private sealed class ScriptedStorage : ISegmentStorage
    {
        public const int SegmentBytes = 1000;

        private readonly object _gate = new();
        private readonly List<long> _asked = [];
        private (long Id, Exception? Failure) _failing;

        private long _last = 3;

        public bool HasUnverified { get; set; }

        /// <summary>How many segments are written while one is verified.</summary>
        public int GrowsBy { get; set; }

        public long NewestId => GrowsBy > 0 ? _last : _last + 1;

        public IReadOnlyList<long> Asked
        {
            get
            {
                lock (_gate)
                {
                    return [.. _asked];
                }
            }
        }

        public void Fail(long id, Exception? failure)
        {
            lock (_gate)
            {
                _failing = (id, failure);
            }
        }

        public SegmentInfo? VerifyNext(long after)
        {
            lock (_gate)
            {
                _asked.Add(after);
                if (after + 1 == _failing.Id && _failing.Failure is { } failure)
                {
                    throw failure;
                }

                _last += GrowsBy;
                return after == _last ? null : SegmentInfoOf(after + 1);
            }
        }

        public Segment Create(int capacity) => throw new NotSupportedException();

        public Segment Open(SegmentInfo info, int capacity) => throw new NotSupportedException();

        public bool TryGet(long id, [NotNullWhen(true)] out Segment? segment) => throw new NotSupportedException();

        public bool TryFindSame(SegmentInfo info, [NotNullWhen(true)] out SegmentInfo? own) => throw new NotSupportedException();

        public StoreManifest Flush(StoreManifest manifest) => throw new NotSupportedException();

        public void Drop(Segment segment) => throw new NotSupportedException();

        public void Discard(Segment segment) => throw new NotSupportedException();

        public void Retain(StoreManifest manifest) => throw new NotSupportedException();

        public void DeleteOrphans(StoreManifest manifest) => throw new NotSupportedException();

        public ISegmentReceiver Receive(SegmentInfo remote) => throw new NotSupportedException();

        private static SegmentInfo SegmentInfoOf(long id) => SegmentInfos.Of(new MemorySegment(id, SegmentBytes, new byte[SegmentBytes]), crc: 0);
    }
}
