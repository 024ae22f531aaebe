namespace ActorEtcd.Store;

/// <summary>
/// Finds the changes of a small range in the key index. Reading them from the log would cost each watcher that catches up the changes
/// of all other keys too.
/// </summary>
internal static class RangeHistory
{
    /// <summary>The most keys of a small range, deleted ones included.</summary>
    public const int KeysMax = 256;

    /// <summary>
    /// The changes between two main revisions, both included, in order; null if the range is not small. The first revision must lie
    /// above the compact revision.
    /// </summary>
    public static List<RevisionNode>? Find(KeyTree keys, KeyBounds range, long fromRevision, long toRevision)
    {
        var collector = new Collector { Changes = [], From = fromRevision, To = toRevision, KeysLeft = KeysMax };
        if (!TryVisit(keys, range, ref collector))
        {
            return null;
        }

        collector.Changes!.Sort(static (a, b) => a.Revision.CompareTo(b.Revision));
        return collector.Changes;
    }

    /// <summary>Like <see cref="Find"/>, for the first revision with a change, or else the one after them.</summary>
    public static long? First(KeyTree keys, KeyBounds range, long fromRevision, long toRevision, long keysMax)
    {
        var collector = new Collector { From = fromRevision, To = toRevision, KeysLeft = keysMax };
        return TryVisit(keys, range, ref collector) ? collector.To + 1 : null;
    }

    private static bool TryVisit(KeyTree keys, KeyBounds range, ref Collector collector)
    {
        if (keys.CountLive(range) > collector.KeysLeft)
        {
            return false;
        }

        keys.Visit(range, ref collector);
        return collector.KeysLeft >= 0;
    }

    private struct Collector : IKeyVisitor
    {
        /// <summary>If null, <see cref="To"/> is lowered until no change remains.</summary>
        public List<RevisionNode>? Changes;
        public long From;
        public long To;
        public long KeysLeft;

        public static bool ReadsKeys => false;

        public bool Visit(Bytes key, RevisionNode head)
        {
            for (var node = head.At(To); node is { } change && change.Main >= From; node = change.Prev)
            {
                if (Changes is null)
                {
                    To = change.WithOlder((change.At(From - 1)?.Older ?? -1) + 1).Main - 1;
                    break;
                }

                Changes.Add(change);
            }

            return --KeysLeft >= 0;
        }
    }
}
