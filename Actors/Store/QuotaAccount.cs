using ActorEtcd.Messages;

namespace ActorEtcd.Store;

/// <summary>A prefix quota and its use. The store changes it after each whole request; other threads read the newest value of each number.</summary>
internal sealed class QuotaAccount
{
    // Copies from the quota, which lies elsewhere in memory and would cost each write more cache misses.
    private readonly byte[] _prefix;
    private readonly long _bytesMax;
    private readonly long _keysMax;

    private long _bytes;
    private long _keys;
    private long _historyBytes;
    private long _ownHistoryBytes;
    private long _historyMemory;
    private long _ownHistoryMemory;

    public QuotaAccount(PrefixQuota quota, QuotaAccount? parent, QuotaUse use, QuotaMeter meter)
    {
        (Quota, Parent, Meter) = (quota, parent, meter);
        (_prefix, _bytesMax, _keysMax, RateMax) = (quota.Prefix.ToArray(), quota.BytesMax, quota.KeysMax, quota.RateMax);
        (_bytes, _keys, _historyBytes, _historyMemory) = use;
        (_ownHistoryBytes, _ownHistoryMemory) = (use.HistoryBytes, use.HistoryMemory);
        parent?._ownHistoryBytes -= use.HistoryBytes;
        parent?._ownHistoryMemory -= use.HistoryMemory;
    }

    public PrefixQuota Quota { get; }

    public ReadOnlySpan<byte> Prefix => _prefix;

    public long RateMax { get; }

    /// <summary>The quota of the next shorter prefix of this one.</summary>
    public QuotaAccount? Parent { get; }

    public QuotaMeter Meter { get; }

    /// <summary>The fraction of the store that its history may take. It depends only on the limits of all quotas.</summary>
    public required double HistoryShare { get; init; }

    /// <summary>Of all keys under the prefix.</summary>
    public QuotaUse Use => new(
        Volatile.Read(ref _bytes),
        Volatile.Read(ref _keys),
        Volatile.Read(ref _historyBytes),
        Volatile.Read(ref _historyMemory));

    /// <summary>Without the history under nested quotas, so that one of them cannot use up the share of its neighbours.</summary>
    public long OwnHistoryBytes => Volatile.Read(ref _ownHistoryBytes);

    public long OwnHistoryMemory => Volatile.Read(ref _ownHistoryMemory);

    /// <summary>Counts a change of keys whose innermost quota this is.</summary>
    public void Add(QuotaUse change)
    {
        _ownHistoryBytes += change.HistoryBytes;
        _ownHistoryMemory += change.HistoryMemory;
        for (var account = this; account is not null; account = account.Parent)
        {
            account._bytes += change.Bytes;
            account._keys += change.Keys;
            account._historyBytes += change.HistoryBytes;
            account._historyMemory += change.HistoryMemory;
        }
    }

    /// <summary>Null unless the change raises a number and leaves it above its limit.</summary>
    public EtcdException? RefusalOf(QuotaUse change)
        => Exceeds(_bytes, change.Bytes, _bytesMax) ? Quota.Refusal(EtcdError.PrefixQuotaExceeded, $"{Quota.BytesMax} bytes")
            : Exceeds(_keys, change.Keys, _keysMax) ? Quota.Refusal(EtcdError.PrefixQuotaExceeded, $"{Quota.KeysMax} keys")
            : null;

    private static bool Exceeds(long used, long growth, long limit) => limit > 0 && growth > 0 && used + growth > limit;
}
