using ActorEtcd.Host.Protos.Mvccpb;
using Google.Protobuf;

namespace ActorEtcd.Host.Tools.GrpcProxy.Leasing;

/// <summary>
/// The cache of keys that this proxy owns; other proxies cannot write them until they are released. Thread-safe, and performs no I/O.
/// </summary>
/// <param name="leasingKeys">Maps keys to leasing keys.</param>
/// <param name="keysMax">The maximum number of owned keys. The least recently read are evicted.</param>
/// <param name="bytesMax">The maximum total size of the owned keys.</param>
/// <param name="clock">A monotonic clock in milliseconds.</param>
internal sealed partial class LeasingTable(KeyNamespace leasingKeys, int keysMax, long bytesMax, Func<long> clock)
{
    private const long NoSession = 0;
    private const int CooldownsMax = 65_536;

    private static readonly TimeSpan Cooldown = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();
    private readonly Dictionary<ByteString, OwnedKey> _owned = [];
    private readonly LinkedList<OwnedKey> _byUse = [];
    private readonly Dictionary<ByteString, Acquisition> _acquiring = [];
    private readonly HashSet<WriteIntent> _intents = [];
    private readonly Dictionary<ByteString, int> _pointIntents = [];
    private readonly Dictionary<ByteString, long> _cooldowns = [];
    private long _bytes;
    private long _lease;
    private long _validUntil;

    public int Count
    {
        get
        {
            lock (_gate)
            {
                return _owned.Count;
            }
        }
    }

    /// <summary>The session's lease; 0 without a session.</summary>
    public long Lease
    {
        get
        {
            lock (_gate)
            {
                return _lease;
            }
        }
    }

    /// <summary>Starts a session with no owned keys.</summary>
    public void Open(long lease, long validUntil)
    {
        lock (_gate)
        {
            Clear();
            (_lease, _validUntil) = (lease, validUntil);
        }
    }

    public void Renew(long validUntil)
    {
        lock (_gate)
        {
            _validUntil = validUntil;
        }
    }

    /// <summary>Closes the session and drops its keys, which can now change without notice.</summary>
    public void Close()
    {
        lock (_gate)
        {
            Clear();
            _lease = NoSession;
        }
    }

    /// <summary>Reads owned keys atomically. The values match the cluster's; returns null if the session has expired.</summary>
    /// <param name="read">Runs under the table's lock. Returns null if a key that it needs is unavailable.</param>
    public TResult? Read<TResult>(Func<Func<ByteString, OwnedKey?>, TResult?> read)
        where TResult : class
    {
        lock (_gate)
        {
            var result = _owned.Count == 0 ? null : read(Find);
            return result is not null && clock() < _validUntil ? result : null;
        }
    }

    /// <summary>
    /// Starts acquiring a key, or returns null if that is not possible now. The caller must complete or abandon the acquisition.
    /// </summary>
    public Acquisition? TryAcquire(ByteString key)
    {
        lock (_gate)
        {
            if (_lease == NoSession || clock() >= _validUntil || IsCoolingDown(key) || _owned.ContainsKey(key)
                || _pointIntents.ContainsKey(key) || _intents.Any(intent => Covers(intent, key)))
            {
                return null;
            }

            var acquisition = new Acquisition(key, _lease);
            return _acquiring.TryAdd(key, acquisition) ? acquisition : null;
        }
    }

    /// <summary>
    /// Completes an acquisition whose leasing key was created at the given revision. Returns false if ownership is already lost or the
    /// value is too large to cache; the caller must then delete the leasing key.
    /// </summary>
    /// <param name="evicted">Evicted keys, which the caller must release.</param>
    public bool TryComplete(Acquisition acquisition, long revision, KeyValue? pair, out IReadOnlyList<OwnedKey> evicted)
    {
        lock (_gate)
        {
            End(acquisition);
            evicted = [];
            var owned = new OwnedKey(acquisition.Key, revision, pair);
            if (acquisition.Lease != _lease || acquisition.DisputedAt > revision || !IsWorthKeeping(owned))
            {
                return false;
            }

            _owned.Add(owned.Key, owned);
            owned.Use = _byUse.AddFirst(owned);
            _bytes += owned.Size;
            evicted = Evict();
            return true;
        }
    }

    /// <summary>Abandons an acquisition that failed or has an unknown outcome, and starts the key's cooldown.</summary>
    public void Abandon(Acquisition acquisition)
    {
        lock (_gate)
        {
            End(acquisition);
            StartCooldown(acquisition.Key);
        }
    }

    private bool IsWorthKeeping(OwnedKey owned) => owned.Size <= bytesMax / 16;

    private OwnedKey? Find(ByteString key)
    {
        if (!_owned.TryGetValue(key, out var owned) || owned.Writes > 0)
        {
            return null;
        }

        _byUse.Remove(owned.Use!);
        _byUse.AddFirst(owned.Use!);
        return owned;
    }

    private void End(Acquisition acquisition)
    {
        if (_acquiring.TryGetValue(acquisition.Key, out var current) && current == acquisition)
        {
            _acquiring.Remove(acquisition.Key);
        }

        acquisition.End();
    }

    private List<OwnedKey> Evict()
    {
        List<OwnedKey> pushed = [];
        while (_owned.Count > keysMax || _bytes > bytesMax)
        {
            var last = _byUse.Last!.Value;
            Lose(last);
            pushed.Add(last);
        }

        return pushed;
    }

    private void Lose(OwnedKey owned)
    {
        if (owned.IsLost)
        {
            return;
        }

        owned.IsLost = true;
        _owned.Remove(owned.Key);
        _byUse.Remove(owned.Use!);
        _bytes -= owned.Size;
    }

    private void Clear()
    {
        foreach (var owned in _owned.Values.ToArray())
        {
            Lose(owned);
        }
    }

    private bool IsCoolingDown(ByteString key) => _cooldowns.TryGetValue(key, out var until) && clock() < until;

    private void StartCooldown(ByteString key)
    {
        var now = clock();
        if (_cooldowns.Count >= CooldownsMax)
        {
            foreach (var (rested, _) in _cooldowns.Where(entry => entry.Value <= now).ToArray())
            {
                _cooldowns.Remove(rested);
            }

            if (_cooldowns.Count >= CooldownsMax)
            {
                // Cooldowns only reduce contention, so dropping them is safe.
                _cooldowns.Clear();
            }
        }

        _cooldowns[key] = now + (long)Cooldown.TotalMilliseconds;
    }
}
