using ActorEtcd.Apply;
using ActorEtcd.Dispatch;
using ActorEtcd.Store;
using Akka.Actor;
using Akka.Event;

namespace ActorEtcd.Alarms;

/// <summary>
/// Continuously reads sealed segments back from disk at a bounded rate, to find corruption before a request does. It reports a corrupt
/// segment to the root, which has it repaired or purged, or stops the node so that the next start recovers.
/// A corrupt state segment is replaced by a new checkpoint. A temporarily unreadable segment is skipped until the next pass.
/// <code>
/// Due             verifies the next segment
/// VerifySegment   verifies that segment now, or after the repair in progress; also arrives from the event stream
/// SegmentRepaired   verifies the repaired segment; if it is intact, it is eligible for repair again
/// PurgeAccepted   goes on with the other segments
/// </code>
/// </summary>
internal sealed class ScrubActor : UntypedActor, IWithTimers
{
    /// <summary>How many times faster it reads while there are segments that the start did not verify.</summary>
    private const int FirstPassSpeedup = 8;

    /// <summary>The pause before each pass over the segments.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(5);

    private readonly ISegmentStorage _storage;
    private readonly long _bytesPerSecond;
    private readonly HashCheckCounters _counters;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly HashSet<long> _asked = [];
    private readonly HashSet<long> _wanted = [];
    private readonly HashSet<long> _repaired = [];
    private long _last;
    private long _passEnd;
    private bool _isRepairing;

    public ScrubActor(ISegmentStorage storage, long bytesPerSecond, HashCheckCounters counters)
    {
        _storage = storage;
        _bytesPerSecond = bytesPerSecond;
        _counters = counters;
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(ISegmentStorage storage, long bytesPerSecond, HashCheckCounters counters)
        => Akka.Actor.Props.Create(() => new ScrubActor(storage, bytesPerSecond, counters));

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(VerifySegment));
        Next(Pause);
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Due when _isRepairing:
                Next(Pause);
                break;
            case Due:
                _asked.Clear();
                ContinuePass();
                break;
            case VerifySegment verify:
                Verify(verify.Id);
                break;
            case SegmentRepaired repaired:
                _repaired.Add(repaired.Segment.Id);
                _wanted.Add(repaired.Segment.Id);
                _asked.Clear();
                EndRepair();
                break;
            case PurgeAccepted:
                EndRepair();
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    // A pass ends with the segments that existed when it began, or fast writes would keep it from ever ending.
    private void ContinuePass()
    {
        _passEnd = _last == 0 ? _storage.NewestId : _passEnd;
        var (id, wait) = VerifyAfter(_last);
        var isLast = id >= _passEnd;
        _last = isLast ? 0 : id;
        Next(isLast ? wait + Pause : wait);
    }

    // At most once per interval, because many readers may hit the same corrupt record. The pass keeps its place.
    private void Verify(long id)
    {
        if (_isRepairing)
        {
            _wanted.Add(id);
        }
        else if (_asked.Add(id))
        {
            VerifyAfter(id - 1);
        }
    }

    private void EndRepair()
    {
        _isRepairing = false;
        long[] wanted = [.. _wanted];
        _wanted.Clear();
        Array.ForEach(wanted, Verify);
    }

    // Returns the segment that it has read, or 0 if there is none, and how long the pass waits after it.
    private (long Id, TimeSpan Wait) VerifyAfter(long after)
    {
        try
        {
            return _storage.VerifyNext(after) is { } verified ? (verified.Id, Count(verified)) : (0, Pause);
        }
        catch (SegmentCorruptedException corruption) when (corruption.Info is { IsState: true } state)
        {
            // The state is intact in memory, so a new checkpoint replaces the corrupt file.
            _log.Warning("found a corrupt checkpoint, saving a new one: {0}", corruption.Message);
            Context.Parent.Tell(CheckpointNow.Instance);
            return (state.Id, Pause);
        }
        catch (SegmentCorruptedException corruption)
        {
            _isRepairing = true;
            Context.Parent.Tell(new StateCorrupted(corruption.Message, corruption.Info) { IsScrubbed = true });
            return (corruption.Info?.Id ?? after, Pause);
        }
        catch (SegmentUnreadableException failure)
        {
            _log.Warning("failed to verify data on disk, retrying later: {0}", failure.Message);
            return (failure.Id, Pause);
        }
    }

    // Returns the time that reading the segment may take at the configured rate.
    private TimeSpan Count(SegmentInfo verified)
    {
        if (_repaired.Remove(verified.Id))
        {
            Context.Parent.Tell(new SegmentIntact(verified.Id));
        }

        _counters.CountVerified(verified.Length);
        var speedup = _storage.HasUnverified ? FirstPassSpeedup : 1;
        return TimeSpan.FromSeconds((double)verified.Length / _bytesPerSecond / speedup);
    }

    private void Next(TimeSpan after) => Timers.StartSingleTimer(nameof(Due), Due.Instance, after);

    private sealed record Due : INodeMessage
    {
        public static readonly Due Instance = new();
    }
}
