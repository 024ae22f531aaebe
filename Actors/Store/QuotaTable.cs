using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using ActorEtcd.Messages;

namespace ActorEtcd.Store;

/// <summary>The prefix quotas of a store, in order of prefix. The set and its limits are immutable.</summary>
internal sealed class QuotaTable
{
    public static readonly QuotaTable Empty = new([]);

    /// <summary>How many bytes all prefixes have in common.</summary>
    private readonly int _sharedLength;

    /// <summary>The next eight bytes of each prefix, so that a search reads one small array instead of an object at each step.</summary>
    private readonly ulong[] _heads;

    private QuotaTable(ImmutableArray<QuotaAccount> accounts)
    {
        Accounts = accounts;
        Limits = [.. accounts.Select(static account => account.Quota)];
        _sharedLength = IsEmpty ? 0 : accounts[0].Prefix.CommonPrefixLength(accounts[^1].Prefix);
        _heads = [.. accounts.Select(account => HeadOf(account.Prefix[_sharedLength..]))];
        Digest = IsEmpty ? 0 : StateHash.Mix(0, QuotaCodec.Encode(Limits));
    }

    public ImmutableArray<QuotaAccount> Accounts { get; }

    public ImmutableArray<PrefixQuota> Limits { get; }

    /// <summary>Of the limits; 0 without quotas.</summary>
    public ulong Digest { get; }

    public bool IsEmpty => Accounts.IsEmpty;

    /// <summary>The quota with the longest prefix of the key. Its parents are the others that cover the key.</summary>
    public QuotaAccount? Innermost(ReadOnlySpan<byte> key)
    {
        if (IsEmpty || key.Length < _sharedLength)
        {
            return null;
        }

        // Finds the last prefix at or before the key. If there is none, or the key lacks the shared bytes, what it finds does not cover the key.
        var (heads, head, found) = (_heads, HeadOf(key[_sharedLength..]), 0);
        for (var count = heads.Length; count > 1; count -= count / 2)
        {
            var middle = found + (count / 2);
            var isReached = head == heads[middle] ? key.SequenceCompareTo(Accounts[middle].Prefix) >= 0 : head > heads[middle];

            // Arithmetic, because a branch here would be mispredicted half of the time.
            found += count / 2 * Unsafe.BitCast<bool, byte>(isReached);
        }

        return Covering(Accounts[found], key);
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

    // Padded with zeros, so a lower head means a lower key.
    private static ulong HeadOf(ReadOnlySpan<byte> bytes)
    {
        if (!BinaryPrimitives.TryReadUInt64BigEndian(bytes, out var head))
        {
            head = 0;
            for (var at = 0; at < bytes.Length; at++)
            {
                head |= (ulong)bytes[at] << (56 - (8 * at));
            }
        }

        return head;
    }

    // Every prefix of a key is also a prefix of whatever sorts between the two.
    private static QuotaAccount? Covering(QuotaAccount? preceding, ReadOnlySpan<byte> key)
    {
        while (preceding is not null && !key.StartsWith(preceding.Prefix))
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

            for (var older = head.IsTombstone ? head : head.Prev; older is { } node; older = node.Prev)
            {
                var (segment, offset) = node.Place();
                segment.CheckFrameLength(offset);
                Use += QuotaUse.OfHistory(segment.UncheckedFrameAt(offset).Length, node.IsTombstone);
            }

            var freed = QuotaUse.OfSuperseding(head);
            Use += new QuotaUse(-freed.Bytes, -freed.Keys);
            return true;
        }
    }
}
