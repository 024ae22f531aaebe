using ActorEtcd.Store;

namespace ActorEtcd.Watch;

/// <summary>
/// Reads a watcher's events from the store, one slice at a time. The revisions must not lie below the view's compact
/// revision, and a record that cannot be read throws <see cref="SegmentCorruptedException"/>.
/// </summary>
internal static class WatchHistory
{
    /// <summary>The most revisions of a slice, so that other watchers get their turn.</summary>
    public const int SliceRevisions = 256;

    /// <summary>Bounds a turn to a few milliseconds.</summary>
    private const int SeekKeysMax = 1 << 17;

    /// <summary>Looks for the watcher's first event from one revision through another, and reads none.</summary>
    /// <param name="searched">The slices in which it has found none since its last event.</param>
    public static Slice Seek(StoreView view, CreateWatch watch, long from, long until, int searched)
    {
        // The index answers in a step for each key, and the log in one for each change. Trying the index with a budget
        // that doubles with the searched log costs at most a few times the cheaper of the two.
        var keysMax = int.IsPow2(searched)
            ? Math.Min(4L * searched * SliceRevisions, SeekKeysMax)
            : RangeHistory.KeysMax;
        if (view.FirstChangeOf(new(watch.Range.Start, watch.Range.End), from, until, keysMax) is not { } first)
        {
            return Read(view, held: null, watch, from, until, roomBytes: 0);
        }

        return first <= until && (watch.NoPut || watch.NoDelete)
            ? Read(view, held: null, watch, first, until, roomBytes: 0)
            : new Slice(EventList.Empty, first, IsAtEvent: first <= until);
    }

    /// <summary>Reads whole revisions until they fill the room. One that exceeds it alone is left unmeasured.</summary>
    public static Slice Read(StoreView view, HeldViews? held, CreateWatch watch, long from, long until, long roomBytes)
    {
        var last = Math.Min(until, from + SliceRevisions - 1);
        var events = new List<WatchEvent>();

        // The revision that is being read: its number, the events before it, and its heap.
        var (revision, before, heapBytes) = (0L, 0, 0L);
        var bytes = 0L;
        try
        {
            foreach (var record in view.EventsCovering(new KeyBounds(watch.Range.Start, watch.Range.End), from, last))
            {
                if (!watch.Matches(record))
                {
                    continue;
                }

                if (record.Revision.Main != revision)
                {
                    (revision, before, heapBytes) = (record.Revision.Main, events.Count, 0);
                    if (bytes >= roomBytes)
                    {
                        return UpToRevision();
                    }
                }
                else if (heapBytes > roomBytes)
                {
                    return before > 0 ? UpToRevision() : new(Large(view, held!, watch, revision), revision, true);
                }

                var happened = WatchEvents.OfRecord(record);
                happened = HasPrevKvs(view, watch, revision) ? WatchEvents.WithPrevKv(view, happened) : happened;
                events.Add(happened);
                heapBytes += EventList.HeapBytesOf(happened);
                bytes += EventList.HeapBytesOf(happened) + EventList.EncodedBytesOf(happened);
            }
        }
        catch (SegmentCorruptedException) when (before > 0)
        {
            // The last revision may be incomplete. The next slice begins with it.
            return UpToRevision();
        }

        return new Slice(EventList.Of([.. events]), last + 1, IsAtEvent: false);

        Slice UpToRevision() => new(EventList.Of([.. events.Take(before)]), revision, IsAtEvent: true);
    }

    // For a change at the compact revision, the previous record may already be removed. etcd omits it too.
    private static bool HasPrevKvs(StoreView view, CreateWatch watch, long revision)
        => watch.PrevKv && revision > view.CompactRevision;

    // The records need no index, so only previous key-values keep heap alive, and the held views bound that.
    private static EventList Large(StoreView view, HeldViews held, CreateWatch watch, long revision)
    {
        var events = view.WithoutIndex().Events(revision, revision).Where(watch.Matches).Select(WatchEvents.OfRecord);
        if (!HasPrevKvs(view, watch, revision))
        {
            return EventList.Reading(events, hold: null);
        }

        var hold = new ViewHold(held);
        hold.Keep(view);
        return EventList.Reading(events.Select(happened => WithPrevKv(hold, happened)), hold);
    }

    private static WatchEvent WithPrevKv(ViewHold hold, WatchEvent happened)
        => hold.TryGetView() is { HasIndex: true } view && view.CompactRevision < happened.Revision
            ? WatchEvents.WithPrevKv(view, happened)
            : throw new EtcdException(EtcdError.Compacted);

    /// <param name="Next">The watcher has no further event below this revision.</param>
    /// <param name="IsAtEvent">Whether it has one at that revision.</param>
    internal readonly record struct Slice(EventList Events, long Next, bool IsAtEvent);
}
