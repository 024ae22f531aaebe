using ActorEtcd.Messages;

namespace ActorEtcd.Store;

/// <summary>What keys count against a prefix quota, or a change of that.</summary>
/// <param name="Bytes">See <see cref="PrefixQuota.SizeOf"/>. Equal on all members at the same log entry, like the keys.</param>
/// <param name="HistoryBytes">As in <see cref="KeySize"/>. It depends on the progress of this member's compaction, so it decides no log entry.</param>
internal readonly record struct QuotaUse(long Bytes, long Keys, long HistoryBytes = 0)
{
    public static QuotaUse operator +(QuotaUse left, QuotaUse right)
        => new(left.Bytes + right.Bytes, left.Keys + right.Keys, left.HistoryBytes + right.HistoryBytes);

    public static QuotaUse OfPut(int keyLength, int valueLength) => new(PrefixQuota.SizeOf(keyLength, valueLength), 1);

    public static QuotaUse OfTombstone(int recordLength) => new(0, 0, RecordFrame.HeaderSize + recordLength);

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
        return new(-PrefixQuota.SizeOf(kv.Key.Length, kv.Value.Length), -1, RecordFrame.HeaderSize + record.Length);
    }
}
