using ActorEtcd.Dispatch;
using ActorEtcd.Store;
using Akka.Actor;

namespace ActorEtcd.Watch;

/// <summary>
/// Sends events. A watcher that is behind is in one of the two queues, or waits for a timer or the hub. Seeking goes on
/// while the sink is full, so a watcher waits only at an event of its own, and only the compaction of that cancels it.
/// </summary>
internal sealed partial class WatchStreamActor
{
    /// <summary>The target size of a response from the store. It extends to the end of a revision.</summary>
    public const int ResponseBytes = 512 * 1024;

    /// <summary>A client that is short of memory still advances, in small steps.</summary>
    public const int SmallResponseBytes = 8 * 1024;

    /// <summary>The work for one message, in turns that send from the cache.</summary>
    private const int WorkMax = 1024, WorkOfStoreTurn = 256;

    private static readonly TimeSpan IndexRetryInterval = TimeSpan.FromMilliseconds(50);

    private readonly Action<Watcher, Mark, long> _follow;

    // Watchers that are at an event, and those that look for their next one. Both may hold ended watchers.
    private Queue<Watcher> _due = [];
    private readonly Queue<Watcher> _seeking = [];

    // The watchers that are behind, and how many of them the node's counter has.
    private int _behind;
    private int _counted;

    // The revision whose Measure is at the hub. It outlasts a compaction, and will fill the sink, so others wait now.
    private EventList? _large;

    private bool MaySend => !_isPaused && _large is null;

    private bool HasTurns => _seeking.Count > 0 || (_due.Count > 0 && MaySend);

    private void GiveTurns()
    {
        _position = _marks.Take(_follow);
        for (var work = 0; work < WorkMax && HasTurns; work++)
        {
            if (MaySend && _due.TryDequeue(out var watcher) && !watcher.IsEnded && !TrySendCached(watcher))
            {
                ReadStore(watcher, sends: true);
                work += WorkOfStoreTurn;
            }

            if (_seeking.TryDequeue(out watcher) && !watcher.IsEnded)
            {
                ReadStore(watcher, sends: false);
                work += WorkOfStoreTurn;
            }
        }
    }

    private void Follow(Watcher watcher, Mark first, long until)
    {
        var wasBehind = watcher.IsBehind;
        watcher.Until = until;
        if (!wasBehind && watcher is { IsBehind: true, IsEnded: false })
        {
            _behind++;
            MoveTo(watcher, first);
        }
    }

    private void MoveTo(Watcher watcher, Mark mark)
    {
        // A start revision can lie within a mark.
        var isCached = mark.Events is not null && mark.First >= watcher.NextRevision;
        watcher.Mark = isCached ? mark : null;
        MoveTo(watcher, Math.Max(watcher.NextRevision, mark.First), isAtEvent: isCached);
    }

    private void MoveTo(Watcher watcher, long revision, bool isAtEvent)
    {
        watcher.NextRevision = revision;
        if (watcher.IsBehind)
        {
            (isAtEvent ? _due : _seeking).Enqueue(watcher);
        }
        else
        {
            _behind--;
        }
    }

    private bool TrySendCached(Watcher watcher)
    {
        (var mark, watcher.Mark) = (watcher.Mark, null);
        if (mark?.Events is not { } events || !HasRoom(events.HeapBytes))
        {
            return false;
        }

        Send(watcher, events, mark.HeaderRevision);
        if (mark.Pass() is { } next && next.Last <= watcher.Until)
        {
            MoveTo(watcher, next);
        }
        else
        {
            MoveTo(watcher, mark.Last + 1, isAtEvent: false);
        }

        return true;
    }

    private void SendLarge(Watcher watcher)
    {
        InlineExecutor.ReleaseWaitingWork();
        try
        {
            if (!watcher.IsEnded)
            {
                Send(watcher, _large!.Measure(), _views.Current.Revision);
                _large = null;
                MoveTo(watcher, watcher.NextRevision + 1, isAtEvent: false);
            }
        }
        catch (SegmentCorruptedException corruption) when ((watcher.RetryBudget ??= new()).TryRetry())
        {
            AwaitRepair(watcher, corruption);
        }
        catch (EtcdException lost) when (lost.Error == EtcdError.Compacted)
        {
            // The store has taken away the view with the previous values.
            _seeking.Enqueue(watcher);
        }

        _large?.Dispose();
        _large = null;
        _hub.Tell(Measured.Instance);
    }

    private void ReadStore(Watcher watcher, bool sends)
    {
        var (view, watch, from) = (_views.Current, watcher.Watch, watcher.NextRevision);
        if (from < view.CompactRevision)
        {
            CancelCompacted(watcher, view);
            return;
        }

        if (!view.HasIndex)
        {
            Timers.StartSingleTimer(watcher, new ReadAgain(watcher), IndexRetryInterval);
            return;
        }

        try
        {
            var room = sends && HasRoom(ResponseBytes) ? ResponseBytes : SmallResponseBytes;
            var slice = sends
                ? WatchHistory.Read(view, _views.Held, watch, from, watcher.Until, room)
                : WatchHistory.Seek(view, watch, from, watcher.Until, watcher.Searched);
            watcher.Searched = sends ? 0 : watcher.Searched + 1;
            if (!slice.Events.IsInMemory)
            {
                (watcher.NextRevision, _large) = (slice.Next, slice.Events);
                _hub.Tell(new Measure(watcher));
                return;
            }

            if (!slice.Events.IsEmpty)
            {
                Send(watcher, slice.Events, view.Revision);
            }

            MoveTo(watcher, slice.Next, slice.IsAtEvent);
        }
        catch (SegmentCorruptedException corruption) when ((watcher.RetryBudget ??= new()).TryRetry())
        {
            AwaitRepair(watcher, corruption);
        }
    }

    private void AwaitRepair(Watcher watcher, SegmentCorruptedException corruption)
    {
        Context.System.EventStream.Publish(new VerifySegment(corruption.SegmentId));
        Timers.StartSingleTimer(watcher, new ReadAgain(watcher), RepairRetryBudget.Interval);
    }

    private bool HasRoom(long bytes) => bytes <= SmallResponseBytes || _sink.HasRoom(bytes);

    private void Send(Watcher watcher, EventList events, long headerRevision)
    {
        // AuthChanged may still be on its way. Users and roles are published before the view,
        // so this check covers all its events.
        if (watcher.Refusal != EtcdError.None)
        {
            _mayHaveRefused = true;
            events.Dispose();
            return;
        }

        watcher.RetryBudget?.Pass();
        var first = events.FirstRevision;
        Invariant.Check(first > watcher.SentRevision, $"a watcher got revision {first} after {watcher.SentRevision}");
        (watcher.SentRevision, watcher.IsBusy) = (events.LastRevision, true);
        var isFragmented = watcher.Watch.Fragment && events.EncodedBytes > _settings.FragmentBytes;
        Write(new WatchUpdate(watcher.Watch.WatchId, headerRevision)
        {
            Events = events,
            FragmentBytes = isFragmented ? _settings.FragmentBytes : 0,
        });
    }

    // A client can create and cancel watchers without end while its sink stays full.
    private void DropEndedTurns()
    {
        if (_due.Count > (2 * _behind) + WorkMax)
        {
            _due = new(_due.Where(static watcher => !watcher.IsEnded));
        }
    }

    private void CountSlow(int watchers)
    {
        if (watchers != _counted)
        {
            _settings.Counters.AddSlow(watchers - _counted);
            _counted = watchers;
        }
    }
}
