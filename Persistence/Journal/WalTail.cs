using System.Numerics;

namespace ActorEtcd.Persistence.Journal;

/// <summary>
/// Classifies the first invalid bytes of the last segment: left by a write that a crash interrupted (torn: never
/// acknowledged, safe to drop) or changed after they were written (corrupt: perhaps acknowledged, must not be dropped).
/// <para>
/// Preallocated space reads as zeros until it is written. A batch is written at once and
/// fsynced before the next one, and in a crash the device may keep any subset of its sectors. So
/// only the last batch can be torn, and its missing bytes are zeros or lie beyond the end of the file.
/// </para>
/// <list type="number">
/// <item>A whole record of a later batch follows, or the first record of the batch that follows the last good record:
/// the fsync of the bad bytes had returned. Corrupt.</item>
/// <item>Part of the bad record is missing: it runs past the end of the file, its end mark was not written, or its
/// share of some sector is all zeros. Torn.</item>
/// <item>Otherwise it was written from end to end and differs now. Corrupt, even if it is the very last record: it may
/// have been acknowledged.</item>
/// </list>
/// </summary>
internal static class WalTail
{
    /// <summary>The smallest unit that a device writes as a whole.</summary>
    private const int SectorBytes = 512;

    /// <param name="rest">The file from the first bad byte to its end.</param>
    /// <param name="offset">Offset in the file of the first bad byte.</param>
    /// <param name="lastBatch">Batch of the last good record.</param>
    public static WalTailVerdict Judge(ReadOnlySpan<byte> rest, long offset, uint lastBatch)
    {
        var written = rest.LastIndexOfAnyExcept((byte)0) + 1;
        var follower = rest.Length;
        for (var at = 0; at + WalFrame.MinimumSize <= written; at += WalFrame.Alignment)
        {
            if (!WalFrame.IsIntact(rest[at..], out _))
            {
                continue;
            }

            if (at == 0)
            {
                return Corrupt("the record is intact but does not follow the one before it", written);
            }

            if (ProvesFlush(rest[at..], lastBatch))
            {
                return Corrupt($"records that were written later follow at offset {offset + at}", written);
            }

            follower = Math.Min(follower, at);
        }

        var end = EndOfWholeFrame(rest, written, follower);
        if (end == 0)
        {
            return new WalTailVerdict(IsTorn: true, "its end was not written", written);
        }

        return HasBlankSector(rest[..end], offset)
            ? new WalTailVerdict(IsTorn: true, "a sector of it was not written", written)
            : Corrupt("the record was written completely, but its checksum does not match", written);
    }

    private static WalTailVerdict Corrupt(string reason, long bytes) => new(IsTorn: false, reason, bytes);

    /// <summary>The bad bytes belong to the batch of the last good record or to the next one; numbers wrap around.</summary>
    private static bool ProvesFlush(ReadOnlySpan<byte> frame, uint lastBatch)
    {
        var distance = unchecked((int)(WalFrame.Batch(frame) - lastBatch));
        return distance is < 0 or > 1 || (distance == 1 && WalFrame.IsBatchStart(frame));
    }

    /// <summary>
    /// The end of the invalid frame if it has its end mark; 0 otherwise. Its length field may be corrupt, so the candidates are
    /// the offset that the length gives, the start of the next valid frame, and the end of the written bytes.
    /// </summary>
    private static int EndOfWholeFrame(ReadOnlySpan<byte> rest, int written, int follower)
    {
        var aligned = (written + WalFrame.Alignment - 1) & -WalFrame.Alignment;
        foreach (var end in (ReadOnlySpan<int>)[WalFrame.PlausibleSize(rest), follower, aligned])
        {
            if (end >= WalFrame.MinimumSize && end <= rest.Length && CarriesEndMark(rest[..end]))
            {
                return end;
            }
        }

        return 0;
    }

    private static bool CarriesEndMark(ReadOnlySpan<byte> frame)
    {
        var mark = WalFrame.Mark(frame);
        var crc = WalFrame.Crc(frame);
        var computed = WalFrame.ComputeCrc(frame);
        return mark != 0 && (mark == crc || mark == computed || (crc == computed && !IsCutShort(mark, crc)));
    }

    /// <summary>
    /// The end mark stops after some of its bytes, as a write that was cut off leaves it. If only one bit is missing, that bit may
    /// as well have changed later, and a record that was acknowledged must not be dropped.
    /// </summary>
    private static bool IsCutShort(uint mark, uint crc) =>
        (mark == (crc & 0xFF) || mark == (crc & 0xFFFF) || mark == (crc & 0xFFFFFF)) && BitOperations.PopCount(mark ^ crc) > 1;

    public static bool HasBlankSector(ReadOnlySpan<byte> frame, long offset)
    {
        while (!frame.IsEmpty)
        {
            var share = (int)Math.Min(frame.Length, SectorBytes - offset % SectorBytes);
            if (!frame[..share].ContainsAnyExcept((byte)0))
            {
                return true;
            }

            frame = frame[share..];
            offset += share;
        }

        return false;
    }
}
