namespace ActorEtcd.Store;

/// <summary>
/// A cursor on one change of a key, leading to older changes and to the record. It stays valid when newer changes are added or the
/// record moves.
/// </summary>
internal readonly struct RevisionNode(SegmentTable segments, RevisionList list, int index, int dropped)
{
    /// <summary>The position in the leaf's list.</summary>
    public int Index => index;

    public long Main => list[index].Main;

    public int Sub => list[index].Sub;

    public bool IsTombstone => list[index].IsTombstone;

    public Revision Revision => new(Main, Sub);

    /// <exception cref="SegmentCorruptedException">The value had to be read from a corrupt record.</exception>
    public Generation Generation => list[index].Generation ?? Generation.Of(KeyValue.Parse(Record().Span));

    /// <summary>How many older changes of the key there are.</summary>
    public int Older => list[index].Older - dropped;

    public RevisionNode? Prev => Older == 0 ? null : Other(list[index].Prev);

    /// <summary>The encoded record. Thread-safe.</summary>
    /// <exception cref="SegmentCorruptedException">The record is corrupt.</exception>
    public ReadOnlyMemory<byte> Record()
    {
        ref readonly var entry = ref list[index];
        var (segment, offset) = segments.Find(in entry);
        return segment.RecordAt(offset, entry.Main, entry.Sub);
    }

    /// <summary>The location of the record.</summary>
    public (Segment Segment, int Offset) Place() => segments.Find(ref list[index]);

    /// <summary>Records that a rewrite moved the frame. Readers with an older segment table still find it at its old location.</summary>
    public void MoveTo(Segment segment, int offset) =>
        Volatile.Write(ref list[index].Place, SegmentTable.PlaceOf(segment, offset));

    /// <summary>The newest change at or before the main revision, tombstones included.</summary>
    public RevisionNode? At(long main)
    {
        var at = index;
        while (true)
        {
            ref readonly var entry = ref list[at];
            if (entry.Main <= main)
            {
                return Other(at);
            }

            if (entry.Older <= dropped)
            {
                return null;
            }

            at = list[entry.Jump].Main > main ? entry.Jump : entry.Prev;
        }
    }

    /// <summary>The change that has the given number of older ones, which must not exceed this one's.</summary>
    public RevisionNode WithOlder(int older)
    {
        var (at, depth) = (index, older + dropped);
        while (list[at].Older > depth)
        {
            at = list[list[at].Jump].Older >= depth ? list[at].Jump : list[at].Prev;
        }

        return Other(at);
    }

    /// <summary>Exactly this change, or null.</summary>
    public RevisionNode? Find(long main, int sub)
    {
        var node = At(main);
        while (node is { } newer && newer.Main == main && newer.Sub > sub)
        {
            node = newer.Prev;
        }

        return node is { } found && found.Main == main && found.Sub == sub ? found : null;
    }

    private RevisionNode Other(int other) => new(segments, list, other, dropped);
}
