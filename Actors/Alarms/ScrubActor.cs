using ActorEtcd.Apply;
using ActorEtcd.Dispatch;
using ActorEtcd.Store;
using Akka.Actor;
using Akka.Event;

namespace ActorEtcd.Alarms;

/// <summary>
/// Continuously reads sealed segments back from disk at a bounded rate, to find corruption before a request does. It reports a corrupt
/// segment to the root, which has it repaired from peers or stops the node so that the next start recovers. A corrupt state segment is
/// replaced by a new checkpoint. A temporarily unreadable segment is skipped until the next pass.
/// <code>
/// Due             verifies the next segment
/// VerifySegment   verifies that segment now, or after the repair in progress; also arrives from the event stream
/// SegmentRepaired   verifies the repaired segment; if it is intact, it is eligible for repair again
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
            case Due:
                _asked.Clear();
                VerifyNext();
                break;
            case VerifySegment verify when _isRepairing:
                _wanted.Add(verify.Id);
                break;
            case VerifySegment verify:
                Verify(verify.Id);
                break;
            case SegmentRepaired repaired:
                GoOn(repaired.Segment.Id);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    // At most once per interval, because many readers may hit the same corrupt record.
    private void Verify(long id)
    {
        if (_asked.Add(id))
        {
            _last = id - 1;
            VerifyNext();
        }
    }

    private void GoOn(long repaired)
    {
        _isRepairing = false;
        _repaired.Add(repaired);
        _asked.Clear();
        Verify(repaired);
        foreach (var id in _wanted.Where(id => id != repaired).ToArray())
        {
            if (!_isRepairing)
            {
                _wanted.Remove(id);
                Verify(id);
            }
        }

        if (!_isRepairing)
        {
            _wanted.Clear();
        }
    }

    private void VerifyNext()
    {
        try
        {
            Verify();
        }
        catch (SegmentCorruptedException corruption) when (corruption.Info is { IsState: true } state)
        {
            // The state is intact in memory, so a new checkpoint replaces the corrupt file.
            _log.Warning("found a corrupt checkpoint, saving a new one: {0}", corruption.Message);
            Context.Parent.Tell(CheckpointNow.Instance);
            _last = state.Id;
            Next(Pause);
        }
        catch (SegmentCorruptedException corruption)
        {
            Timers.Cancel(nameof(Due));
            _isRepairing = true;
            Context.Parent.Tell(new StateCorrupted(corruption.Message, corruption.Info));
        }
        catch (SegmentUnreadableException failure)
        {
            _log.Warning("failed to verify data on disk, retrying later: {0}", failure.Message);
            _last = failure.Id;
            Next(Pause);
        }
    }

    private void Verify()
    {
        if (_storage.VerifyNext(_last) is not { } verified)
        {
            _last = 0;
            Next(Pause);
            return;
        }

        _last = verified.Id;
        if (_repaired.Remove(verified.Id))
        {
            Context.Parent.Tell(new SegmentIntact(verified.Id));
        }

        _counters.CountVerified(verified.Length);
        var speedup = _storage.HasUnverified ? FirstPassSpeedup : 1;
        Next(TimeSpan.FromSeconds((double)verified.Length / _bytesPerSecond / speedup));
    }

    private void Next(TimeSpan after) => Timers.StartSingleTimer(nameof(Due), Due.Instance, after);

    private sealed record Due : INodeMessage
    {
        public static readonly Due Instance = new();
    }
}
