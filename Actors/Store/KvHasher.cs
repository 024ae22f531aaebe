using System.Buffers.Binary;

namespace ActorEtcd.Store;

/// <summary>
/// The checksum that etcd computes over its <c>key</c> bucket: the bucket's name, then key and value of each entry.
/// The key of an entry is its revision: main and sub, big endian, with an underscore between, and a 't' after it for
/// a tombstone.
/// </summary>
internal static class KvHasher
{
    private const int RevisionKeySize = 17;

    /// <param name="bumpedRevision">
    /// If not 0, the revision of the empty record that etcd's restore with a bump writes. etcd takes it for a live key, and never compacts it.
    /// </param>
    public static uint Hash(StoreView view, KeyTree keys, long compactRevision, long revision, long bumpedRevision = 0)
    {
        // Counted first: a list that grows takes up to three times the memory, beside an index that may fill the heap.
        var counts = new KeptCollector { Compact = compactRevision, Revision = revision };
        keys.Visit(KeyBounds.All, ref counts);

        // etcd skips compacted revisions only if the set of revisions to keep is not empty.
        var takesSurvivors = !counts.IsAnyLive && bumpedRevision <= 0;
        var old = new List<RevisionNode>(takesSurvivors ? counts.Survivors : counts.Kept);
        var collector = counts with { Found = old, TakesSurvivors = takesSurvivors };
        keys.Visit(KeyBounds.All, ref collector);
        old.Sort((left, right) => left.Revision.CompareTo(right.Revision));
        var crc = Crc32C.Compute("key"u8);
        var ahead = new ReadAhead();
        foreach (var node in old)
        {
            AppendBump(before: node.Main);
            var (segment, offset) = node.Place();
            ahead.MoveTo(segment, offset);
            crc = Append(crc, node.Revision, node.IsTombstone, node.Record().Span);
        }

        AppendBump(before: long.MaxValue);
        foreach (var record in view.EventsUnchecked(compactRevision + 1, revision))
        {
            crc = Append(crc, record.Revision, record.IsTombstone, record.Record.Span);
        }

        return crc;

        void AppendBump(long before)
        {
            if (bumpedRevision > 0 && bumpedRevision < before)
            {
                crc = Append(crc, new Revision(bumpedRevision, 0), tombstone: false, []);
                bumpedRevision = 0;
            }
        }
    }

    private static uint Append(uint crc, Revision revision, bool tombstone, ReadOnlySpan<byte> record)
    {
        Span<byte> key = stackalloc byte[RevisionKeySize + 1];
        BinaryPrimitives.WriteInt64BigEndian(key, revision.Main);
        key[8] = (byte)'_';
        BinaryPrimitives.WriteInt64BigEndian(key[9..], revision.Sub);
        key[RevisionKeySize] = (byte)'t';
        crc = Crc32C.Append(crc, tombstone ? key : key[..RevisionKeySize]);
        return Crc32C.Append(crc, record);
    }

    private struct KeptCollector : IKeyVisitor
    {
        public long Compact;
        public long Revision;

        public bool TakesSurvivors;

        /// <summary>Receives the kept changes, or all survivors.</summary>
        public List<RevisionNode>? Found;

        /// <summary>The number of puts that were the newest change of their key at the compact revision.</summary>
        public int Survivors;

        /// <summary>How many of them are still the newest at the hashed revision.</summary>
        public int Kept;

        /// <summary>Whether any key exists at the revision.</summary>
        public bool IsAnyLive;

        public bool Visit(Bytes key, RevisionNode head)
        {
            var newest = head.At(Revision);
            IsAnyLive |= newest is { IsTombstone: false };
            if (newest?.At(Compact) is { IsTombstone: false } survivor)
            {
                var isKept = newest.Value.Main <= Compact;
                Survivors++;
                Kept += isKept ? 1 : 0;
                if (isKept || TakesSurvivors)
                {
                    Found?.Add(survivor);
                }
            }

            return true;
        }
    }
}

/// <summary>etcd's HashKV: equal on all members at equal revisions. Compact revision -1: never compacted.</summary>
internal readonly record struct KvHash(uint Hash, long CompactRevision, long HashRevision);
