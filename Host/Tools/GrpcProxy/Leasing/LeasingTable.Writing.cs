using ActorEtcd.Host.Protos.Mvccpb;
using Google.Protobuf;

namespace ActorEtcd.Host.Tools.GrpcProxy.Leasing;

/// <summary>Tracks this proxy's writes and other proxies' revocations.</summary>
internal sealed partial class LeasingTable
{
    private readonly Dictionary<ByteString, List<SemaphoreSlim>> _deletionWaiters = [];

    /// <summary>Registers an intent to write, which blocks acquisition of the keys until <see cref="Withdraw"/> is called.</summary>
    public WriteIntent Announce(IReadOnlyList<KeyInterval> written)
    {
        lock (_gate)
        {
            Task[] acquisitions = [.. _acquiring.Values.Where(one => written.Any(keys => keys.Contains(one.Key))).Select(static one => one.Done)];
            var intent = new WriteIntent(written, acquisitions);
            foreach (var keys in written)
            {
                if (keys.IsPoint)
                {
                    _pointIntents[keys.Key] = _pointIntents.GetValueOrDefault(keys.Key) + 1;
                }
                else
                {
                    _intents.Add(intent);
                }
            }

            return intent;
        }
    }

    public void Withdraw(WriteIntent intent)
    {
        lock (_gate)
        {
            _intents.Remove(intent);
            foreach (var keys in intent.Written.Where(static keys => keys.IsPoint))
            {
                if (--_pointIntents[keys.Key] == 0)
                {
                    _pointIntents.Remove(keys.Key);
                }
            }
        }
    }

    /// <summary>
    /// Starts a write. Individually written keys stay owned and must be passed to <see cref="Settle(OwnedKey, long, KeyValue)"/>. Owned
    /// keys within a written range are dropped, and the write must delete their leasing keys. Keys whose leasing key is itself written
    /// are dropped too.
    /// </summary>
    /// <param name="written">The ranges passed to <see cref="Announce"/>.</param>
    /// <param name="ownRanges">Receives the ranges that contained owned keys.</param>
    public WriteInProgress Begin(IReadOnlyList<KeyInterval> written, HashSet<KeyInterval> ownRanges)
    {
        lock (_gate)
        {
            List<OwnedKey> touched = [];
            foreach (var keys in written)
            {
                LoseLeasingKeysIn(keys);
                if (!keys.IsPoint)
                {
                    OwnedKey[] inside = [.. _owned.Values.Where(owned => keys.Contains(owned.Key))];
                    Array.ForEach(inside, Lose);
                    if (inside.Length > 0)
                    {
                        ownRanges.Add(keys);
                    }
                }
            }

            foreach (var key in written.Where(static keys => keys.IsPoint).Select(static keys => keys.Key).Distinct())
            {
                if (_owned.TryGetValue(key, out var owned))
                {
                    owned.Writes++;
                    touched.Add(owned);
                }
            }

            return new WriteInProgress(touched, _lease);
        }
    }

    /// <summary>Records a key's state after a write that committed at the given revision.</summary>
    /// <returns>False if the caller must delete the leasing key.</returns>
    public bool Settle(OwnedKey owned, long revision, KeyValue? pair)
    {
        lock (_gate)
        {
            owned.Writes--;
            if (owned.IsLost)
            {
                return true;
            }

            _bytes -= owned.Size;
            owned.Settle(revision, pair);
            _bytes += owned.Size;

            // A key with a lease cannot stay cached: expiry deletes it without revoking ownership.
            if (owned.Pair is null or { Lease: 0 } && IsWorthKeeping(owned))
            {
                return true;
            }

            Lose(owned);
            return false;
        }
    }

    /// <summary>Completes a write that definitely did not commit.</summary>
    public void Settle(OwnedKey owned)
    {
        lock (_gate)
        {
            owned.Writes--;
        }
    }

    /// <summary>
    /// Drops a key after a write with an unknown outcome. The write can still commit while its leasing key exists, so that key must be
    /// deleted before ownership is acquired again.
    /// </summary>
    public void LoseUnsettled(OwnedKey owned)
    {
        lock (_gate)
        {
            owned.Writes--;
            Lose(owned);
            StartCooldown(owned.Key);
        }
    }

    /// <summary>Drops a key for which the cluster has a newer leasing key.</summary>
    public void Disown(ByteString key, long revision)
    {
        lock (_gate)
        {
            if (_owned.TryGetValue(key, out var owned) && owned.Revision < revision)
            {
                Lose(owned);
            }
        }
    }

    /// <summary>Records that a leasing key was revoked or deleted at the given revision.</summary>
    public void Dispute(ByteString key, long revision, bool isGone)
    {
        lock (_gate)
        {
            if (_acquiring.TryGetValue(key, out var acquisition))
            {
                acquisition.DisputedAt = Math.Max(acquisition.DisputedAt, revision);
            }

            if (_owned.TryGetValue(key, out var owned) && owned.Revision < revision)
            {
                Lose(owned);
                StartCooldown(key);
            }

            if (isGone && _deletionWaiters.TryGetValue(key, out var waiting))
            {
                waiting.ForEach(static one => one.Release());
            }
        }
    }

    /// <summary>
    /// Returns a semaphore that is signalled whenever the key's leasing key is deleted. Release it with <see cref="Forget"/>.
    /// </summary>
    public SemaphoreSlim WatchDeletion(ByteString key)
    {
        lock (_gate)
        {
            var signal = new SemaphoreSlim(0);
            if (!_deletionWaiters.TryGetValue(key, out var waiting))
            {
                _deletionWaiters.Add(key, waiting = []);
            }

            waiting.Add(signal);
            return signal;
        }
    }

    public void Forget(ByteString key, SemaphoreSlim signal)
    {
        lock (_gate)
        {
            if (_deletionWaiters.TryGetValue(key, out var waiting) && waiting.Remove(signal) && waiting.Count == 0)
            {
                _deletionWaiters.Remove(key);
            }
        }

        signal.Dispose();
    }

    private static bool Covers(WriteIntent intent, ByteString key) => intent.Written.Any(keys => !keys.IsPoint && keys.Contains(key));

    private void LoseLeasingKeysIn(KeyInterval keys)
    {
        if (_owned.Count > 0 && keys.Overlaps(leasingKeys.All))
        {
            foreach (var owned in _owned.Values.Where(owned => keys.Contains(leasingKeys.In(owned.Key))).ToArray())
            {
                Lose(owned);
            }
        }
    }
}
