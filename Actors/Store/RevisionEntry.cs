using System.Runtime.InteropServices;

namespace ActorEtcd.Store;

/// <summary>
/// One change of a key in the index. Immutable except for <see cref="Place"/>, which changes when the segment is rewritten.
/// </summary>
[StructLayout(LayoutKind.Auto)] // Padding would otherwise make its 40 bytes 48.
internal struct RevisionEntry(Revision revision, bool tombstone, Generation generation, long place)
{
    private const uint TombstoneFlag = 1;
    private const uint LeaseFlag = 2;
    private const int Flags = 2;

    // Age and version are stored in 32 bits. This value means that they overflowed and must be read from the record.
    private const uint InRecord = uint.MaxValue;

    private readonly uint _subAndFlags =
        ((uint)revision.Sub << Flags) | (tombstone ? TombstoneFlag : 0) | (generation.HasLease ? LeaseFlag : 0);

    private readonly uint _age = (uint)Math.Min((ulong)(revision.Main - generation.Created), InRecord);
    private readonly uint _version = (uint)Math.Min((ulong)generation.Version, InRecord);

    /// <summary>Where the record is, or was before a rewrite: see <see cref="SegmentTable"/>.</summary>
    public long Place = place;

    public readonly long Main { get; } = revision.Main;

    public readonly int Sub => (int)(_subAndFlags >> Flags);

    public readonly bool IsTombstone => (_subAndFlags & TombstoneFlag) != 0;

    /// <summary>Null if it overflowed and must be read from the record.</summary>
    public readonly Generation? Generation => _age == InRecord || _version == InRecord
        ? null
        : new Generation(Main - _age, _version, (_subAndFlags & LeaseFlag) != 0);

    /// <summary>The number of older changes of the key in its list. With 0, the two links below are undefined.</summary>
    public int Older { get; set; }

    /// <summary>The next older change.</summary>
    public int Prev { get; set; }

    /// <summary>A skip link, which reaches any older change in logarithmically many steps.</summary>
    public int Jump { get; set; }
}
