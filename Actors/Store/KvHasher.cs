using System.Buffers.Binary;
using System.Runtime.InteropServices;

namespace ActorEtcd.Store;

/// <summary>
/// The checksum that etcd computes over its <c>key</c> bucket: the bucket's name, then key and value of each entry.
/// The key of an entry is its revision: main and sub, big endian, with an underscore between, and a 't' after it for
/// a tombstone. Reading the records can take minutes, so a hasher notes their places and does not keep the index.
/// </summary>
internal sealed class KvHasher
{
    private const int RevisionKeySize = 17;

    private readonly StoreView _records;
    private readonly List<Survivor> _old;
    private readonly long _compactRevision;
    private readonly long _revision;
    private readonly long _bumpedRevision;

    /// <param name="bumpedRevision">
    /// If not 0, the revision of the empty record that etcd's restore with a bump writes. etcd takes it for a live key, and never compacts it.
    /// </param>
    public KvHasher(StoreView view, KeyTree keys, long compactRevision, long revision, long bumpedRevision = 0)
    {
        _records = view.WithoutIndex();
        (_compactRevision, _revision, _bumpedRevision) = (compactRevision, revision, bumpedRevision);

        // Counted first: a list that grows takes up to three times the memory, beside an index that may fill the heap.
        var counts = new KeptCollector { Compact = compactRevision, Revision = revision };
        keys.Visit(KeyBounds.All, ref counts);

        // etcd skips compacted revisions only if the set of revisions to keep is not empty.
        var takesSurvivors = !counts.IsAnyLive && bumpedRevision <= 0;
        _old = HeapLimit.WithLargeArrays(
            takesSurvivors ? counts.Survivors : counts.Kept, static count => new List<Survivor>(count));
        var collector = counts with { Found = _old, TakesSurvivors = takesSurvivors };
        keys.Visit(KeyBounds.All, ref collector);
    }

    public static uint OfNoRecords => Crc32C.Compute("key"u8);

    /// <exception cref="SegmentCorruptedException">A record is corrupt.</exception>
    public KvHash Run()
    {
        CollectionsMarshal.AsSpan(_old).Sort();
        var (crc, bumpedRevision) = (OfNoRecords, _bumpedRevision);
        var ahead = new ReadAhead();
        foreach (var old in _old)
        {
            AppendBump(before: old.Main);
            ahead.MoveTo(old.Segment, old.Offset);
            crc = Append(crc, old.Revision, tombstone: false, old.Segment.RecordAt(old.Offset, old.Main, old.Sub).Span);
        }

        AppendBump(before: long.MaxValue);
        foreach (var record in _records.EventsUnchecked(_compactRevision + 1, _revision))
        {
            crc = Append(crc, record.Revision, record.IsTombstone, record.Record.Span);
        }

        GC.KeepAlive(this);
        return new KvHash(crc, _compactRevision, _revision);

        void AppendBump(long before)
        {
            if (bumpedRevision > 0 && bumpedRevision < before)
            {
                crc = Append(crc, new Revision(bumpedRevision, 0), tombstone: false, []);
                bumpedRevision = 0;
            }
        }
    }

    public static uint Append(uint crc, Revision revision, bool tombstone, ReadOnlySpan<byte> record)
    {
        Span<byte> key = stackalloc byte[RevisionKeySize + 1];
        BinaryPrimitives.WriteInt64BigEndian(key, revision.Main);
        key[8] = (byte)'_';
        BinaryPrimitives.WriteInt64BigEndian(key[9..], revision.Sub);
        key[RevisionKeySize] = (byte)'t';
        crc = Crc32C.Append(crc, tombstone ? key : key[..RevisionKeySize]);
        return Crc32C.Append(crc, record);
    }

    private readonly record struct Survivor(long Main, int Sub, int Offset, Segment Segment) : IComparable<Survivor>
    {
        public Revision Revision => new(Main, Sub);

        public int CompareTo(Survivor other) => Revision.CompareTo(other.Revision);
    }

    private struct KeptCollector : IKeyVisitor
    {
        public long Compact;
        public long Revision;

        public bool TakesSurvivors;

        /// <summary>Receives the kept changes, or all survivors.</summary>
        public List<Survivor>? Found;

        /// <summary>The number of puts that were the newest change of their key at the compact revision.</summary>
        public int Survivors;

        /// <summary>How many of them are still the newest at the hashed revision.</summary>
        public int Kept;

        /// <summary>Whether any key exists at the revision.</summary>
        public bool IsAnyLive;

        public static bool ReadsKeys => false;

        public bool Visit(Bytes key, RevisionNode head)
        {
            var newest = head.At(Revision);
            IsAnyLive |= newest is { IsTombstone: false };
            if (newest?.At(Compact) is { IsTombstone: false } survivor)
            {
                var isKept = newest.Value.Main <= Compact;
                Survivors++;
                Kept += isKept ? 1 : 0;
                if (Found is not null && (isKept || TakesSurvivors))
                {
                    var (segment, offset) = survivor.Place();
                    Found.Add(new(survivor.Main, survivor.Sub, offset, segment));
                }
            }

            return true;
        }
    }
}

/// <summary>etcd's HashKV: equal on all members at equal revisions. Compact revision -1: never compacted.</summary>
internal readonly record struct KvHash(uint Hash, long CompactRevision, long HashRevision);
