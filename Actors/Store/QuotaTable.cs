using System.Collections.Immutable;
using ActorEtcd.Messages;

namespace ActorEtcd.Store;

/// <summary>The prefix quotas of a store, in order of prefix. The set and its limits are immutable.</summary>
internal sealed class QuotaTable
{
    public static readonly QuotaTable Empty = new([]);

    private readonly byte[][] _prefixes;

    private QuotaTable(ImmutableArray<QuotaAccount> accounts)
    {
        Accounts = accounts;
        Limits = [.. accounts.Select(static account => account.Quota)];
        _prefixes = [.. Limits.Select(static quota => quota.Prefix.ToArray())];
        Digest = IsEmpty ? 0 : StateHash.Mix(0, QuotaCodec.Encode(Limits));
    }

    public ImmutableArray<QuotaAccount> Accounts { get; }

    public ImmutableArray<PrefixQuota> Limits { get; }

    /// <summary>Of the limits; 0 without quotas.</summary>
    public ulong Digest { get; }

    public bool IsEmpty => _prefixes.Length == 0;

    /// <summary>The quota with the longest prefix of the key. Its parents are the others that cover the key.</summary>
    public QuotaAccount? Innermost(ReadOnlySpan<byte> key)
    {
        var (low, high) = (0, _prefixes.Length);
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = key.SequenceCompareTo(_prefixes[middle]) >= 0 ? (middle + 1, high) : (low, middle);
        }

        return low == 0 ? null : Covering(Accounts[low - 1], key);
    }

    public QuotaAccount? Find(Bytes prefix) => Innermost(prefix.Span) is { } account && account.Quota.Prefix == prefix ? account : null;

    /// <summary>A table of these quotas in place of this one's. Only new prefixes are counted.</summary>
    /// <exception cref="SegmentCorruptedException">A record under a new prefix is corrupt.</exception>
    public QuotaTable Successor(IEnumerable<PrefixQuota> quotas, KeyTree keys)
    {
        var accounts = ImmutableArray.CreateBuilder<QuotaAccount>();
        QuotaAccount? last = null;
        PrefixQuota[] sorted = [.. quotas.OrderBy(static quota => quota.Prefix)];
        var allBytes = Math.Max(1, sorted.Sum(static quota => (double)quota.BytesMax));
        foreach (var quota in sorted)
        {
            var known = Find(quota.Prefix);
            last = new QuotaAccount(quota, Covering(last, quota.Prefix.Span), known?.Use ?? Count(quota.Prefix, keys), known?.Meter ?? new QuotaMeter())
            {
                // A quarter of the store in equal parts, and a quarter by size.
                HistoryShare = ((1.0 / sorted.Length) + (quota.BytesMax / allBytes)) / 4,
            };
            accounts.Add(last);
        }

        return new QuotaTable(accounts.DrainToImmutable());
    }

    // Every prefix of a key is also a prefix of whatever sorts between the two.
    private static QuotaAccount? Covering(QuotaAccount? preceding, ReadOnlySpan<byte> key)
    {
        while (preceding is not null && !key.StartsWith(preceding.Quota.Prefix.Span))
        {
            preceding = preceding.Parent;
        }

        return preceding;
    }

    private static QuotaUse Count(Bytes prefix, KeyTree keys)
    {
        var counter = new Counter(prefix);
        keys.Visit(new KeyBounds(prefix, new byte[1]), ref counter);
        return counter.Use;
    }

    private struct Counter(Bytes prefix) : IKeyVisitor
    {
        public QuotaUse Use { get; private set; }

        public bool Visit(Bytes key, RevisionNode head)
        {
            if (!key.Span.StartsWith(prefix.Span))
            {
                return false;
            }

            var history = 0L;
            for (var older = head.IsTombstone ? head : head.Prev; older is { } node; older = node.Prev)
            {
                var (segment, offset) = node.Place();
                segment.CheckFrameLength(offset);
                history += segment.UncheckedFrameAt(offset).Length;
            }

            var freed = QuotaUse.OfSuperseding(head);
            Use += new QuotaUse(-freed.Bytes, -freed.Keys, history);
            return true;
        }
    }
}
