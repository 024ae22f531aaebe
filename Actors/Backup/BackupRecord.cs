using System.Buffers.Binary;
using ActorEtcd.Log;

namespace ActorEtcd.Backup;

/// <summary>
/// The layout of an applied entry in the feed and in the archive: data length (4 bytes), kind (1), flags (1), term (8), revision (8),
/// store hash (8), state digest (8), UTC ticks (8), data. Little endian. The index follows from the record's place.
/// The lowest flag marks a write. The others hold the lag, the whole seconds by which the commit may precede the time, plus one;
/// 127 means that it is unknown, and release 0.2.0 wrote 0.
/// </summary>
internal static class BackupRecord
{
    public const int HeaderSize = 46;
    private const int KindOffset = 4;
    private const int FlagsOffset = 5;
    private const int TermOffset = 6;
    private const int RevisionOffset = 14;
    private const int StoreHashOffset = 22;
    private const int StateDigestOffset = 30;
    private const int TimeOffset = 38;
    private const byte WriteFlag = 1;
    private const int UnknownLag = 127;

    public static void Write(Span<byte> record, LogEntry entry, in BackupPoint point, bool isWrite, TimeSpan? lag)
    {
        var lagCode = lag is { } known ? (int)Math.Min(SecondsOf(known) + 1, UnknownLag) : UnknownLag;
        BinaryPrimitives.WriteInt32LittleEndian(record, entry.Data.Length);
        record[KindOffset] = (byte)entry.Kind;
        record[FlagsOffset] = (byte)((lagCode << 1) | (isWrite ? WriteFlag : 0));
        BinaryPrimitives.WriteInt64LittleEndian(record[TermOffset..], entry.Term);
        BinaryPrimitives.WriteInt64LittleEndian(record[RevisionOffset..], point.Revision);
        BinaryPrimitives.WriteUInt64LittleEndian(record[StoreHashOffset..], point.Position.StoreHash);
        BinaryPrimitives.WriteUInt64LittleEndian(record[StateDigestOffset..], point.Position.StateDigest);
        BinaryPrimitives.WriteInt64LittleEndian(record[TimeOffset..], point.Time.UtcTicks);
        entry.Data.Span.CopyTo(record[HeaderSize..]);
    }

    /// <summary>Whether the bytes begin with a whole record, which the other methods require.</summary>
    public static bool IsWellFormed(ReadOnlySpan<byte> bytes) =>
        bytes.Length >= HeaderSize
        && BinaryPrimitives.ReadUInt32LittleEndian(bytes) <= bytes.Length - HeaderSize
        && bytes[KindOffset] <= (byte)EntryKind.ConfigurationChange
        && BinaryPrimitives.ReadUInt64LittleEndian(bytes[TimeOffset..]) <= (ulong)DateTimeOffset.MaxValue.UtcTicks;

    public static int LengthOf(ReadOnlySpan<byte> record) => HeaderSize + BinaryPrimitives.ReadInt32LittleEndian(record);

    public static bool IsWrite(ReadOnlySpan<byte> record) => (record[FlagsOffset] & WriteFlag) != 0;

    /// <inheritdoc cref="BackupEntry.Earliest"/>
    public static DateTimeOffset? EarliestOf(ReadOnlySpan<byte> record) => (record[FlagsOffset] >> 1) switch
    {
        0 => null,
        UnknownLag => DateTimeOffset.MinValue,
        var code => new DateTimeOffset(
            Math.Max(0, BinaryPrimitives.ReadInt64LittleEndian(record[TimeOffset..]) - ((code - 1) * TimeSpan.TicksPerSecond)), TimeSpan.Zero),
    };

    public static BackupPoint PointOf(ReadOnlySpan<byte> record, long index) => new(
        new BackupPosition(
            index,
            BinaryPrimitives.ReadInt64LittleEndian(record[TermOffset..]),
            BinaryPrimitives.ReadInt64LittleEndian(record[RevisionOffset..]),
            BinaryPrimitives.ReadUInt64LittleEndian(record[StoreHashOffset..]),
            BinaryPrimitives.ReadUInt64LittleEndian(record[StateDigestOffset..])),
        new DateTimeOffset(BinaryPrimitives.ReadInt64LittleEndian(record[TimeOffset..]), TimeSpan.Zero));

    /// <summary>The entry's data is a slice of the input.</summary>
    public static LogEntry EntryOf(ReadOnlyMemory<byte> record, in BackupPosition position) =>
        new(position.Index, position.Term, (EntryKind)record.Span[KindOffset], record[HeaderSize..LengthOf(record.Span)]);

    // Every entry is applied a moment after its commit. Rounding that up would refuse every time of a busy cluster.
    private static double SecondsOf(TimeSpan lag) => lag.TotalSeconds < 1 ? 0 : Math.Ceiling(lag.TotalSeconds);
}
