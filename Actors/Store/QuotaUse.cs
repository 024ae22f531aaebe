using ActorEtcd.Messages;

namespace ActorEtcd.Store;

/// <summary>What keys count against a prefix quota, or a change of that.</summary>
/// <param name="Bytes">See <see cref="PrefixQuota.SizeOf"/>. Equal on all members at the same log entry, like the keys.</param>
/// <param name="HistoryBytes">As in <see cref="KeySize"/>. It depends on the progress of this member's compaction, so it decides no log entry.</param>
/// <param name="HistoryMemory">The <see cref="MemoryCost"/> of that history.</param>
internal readonly record struct QuotaUse(long Bytes, long Keys, long HistoryBytes = 0, long HistoryMemory = 0)
{
    public static QuotaUse operator +(QuotaUse left, QuotaUse right) => new(
        left.Bytes + right.Bytes,
        left.Keys + right.Keys,
        left.HistoryBytes + right.HistoryBytes,
        left.HistoryMemory + right.HistoryMemory);

    public static QuotaUse operator -(QuotaUse use)
        => new(-use.Bytes, -use.Keys, -use.HistoryBytes, -use.HistoryMemory);

    /// <summary>One record of history. A tombstone, which is little more than its key, keeps that in memory.</summary>
    public static QuotaUse OfHistory(int frameLength, bool isTombstone) => new(
        0, 0, frameLength, isTombstone ? MemoryCost.OfNewKey(frameLength - RecordFrame.HeaderSize) : MemoryCost.Change);

    public static QuotaUse OfPut(int keyLength, int valueLength) => new(PrefixQuota.SizeOf(keyLength, valueLength), 1);

    public static QuotaUse OfTombstone(int recordLength)
        => OfHistory(RecordFrame.HeaderSize + recordLength, isTombstone: true);

    /// <summary>The change when a key's current value, if it has one, becomes history. The record is verified, because a wrong size would diverge.</summary>
    /// <exception cref="SegmentCorruptedException">The record is corrupt.</exception>
    public static QuotaUse OfSuperseding(RevisionNode? head)
    {
        if (head is not { IsTombstone: false } alive)
        {
            return default;
        }

        var record = alive.Record();
        var kv = KeyValue.Parse(record.Span);
        return -OfPut(kv.Key.Length, kv.Value.Length)
            + OfHistory(RecordFrame.HeaderSize + record.Length, isTombstone: false);
    }
}
