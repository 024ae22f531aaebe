using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Primitives;

namespace ActorEtcd.Host.ServiceDiscovery;

/// <summary>The registrations of one service, and those that were removed lately. Not thread-safe.</summary>
[SuppressMessage("Reliability", "CA1001", Justification = "A cancellation source without a timer holds no resources.")]
internal sealed class ServiceInstances
{
    private const long Never = long.MaxValue;

    // Removals are numbered by the directory's updates, because revisions go back at a restore.
    private readonly Dictionary<string, Entry> _entries = [];
    private CancellationTokenSource? _changed;

    public bool IsEmpty => _entries.Count == 0;

    /// <summary>Whether this application has looked the service up.</summary>
    public bool IsCalled { get; set; }

    public IChangeToken Changed => new CancellationChangeToken((_changed ??= new()).Token);

    /// <summary>Hides each entry whose address now belongs to another process, as when an IP is reused.</summary>
    public static void HideTaken(IEnumerable<ServiceInstances> services)
    {
        var addresses = services
            .SelectMany(static service => service._entries.Values, static (service, entry) => (service, entry))
            .GroupBy(static claim => (claim.entry.Address.Host, claim.entry.Address.Port));
        foreach (var claims in addresses)
        {
            foreach (var (service, entry) in claims)
            {
                var isTaken = claims.Any(other => entry.YieldsTo(other.entry));
                if (entry.IsTaken != isTaken)
                {
                    entry.IsTaken = isTaken;
                    service.Signal();
                }
            }
        }
    }

    /// <summary>
    /// The registered addresses, or else those that were removed last. When the store is cut off, all leases expire
    /// although the instances serve, and a caller may learn of that before they have registered again.
    /// </summary>
    public EndpointRecord[] Find(Func<EndpointRecord, bool> isUsable)
    {
        var latest = _entries.Values.Where(entry => !entry.IsTaken && isUsable(entry.Address))
            .GroupBy(static entry => entry.RemovedAt, static entry => entry.Address)
            .MaxBy(static group => group.Key);
        return latest is null ? [] : [.. latest];
    }

    public void Put(string key, EndpointRecord address, long update, long revision)
    {
        _entries[key] = new Entry(address, (update, revision));
        Signal();
    }

    public void Remove(string key, long update)
    {
        if (_entries.TryGetValue(key, out var entry) && entry.RemovedAt == Never)
        {
            entry.RemovedAt = update;
            if (entry.IsTaken)
            {
                // It would reappear if its successor were forgotten first.
                _entries.Remove(key);
            }

            Signal();
        }
    }

    public void RemoveAll(long update) => _entries.Keys.ToList().ForEach(key => Remove(key, update));

    public void Forget(long removedUpTo)
    {
        foreach (var (key, _) in _entries.Where(entry => entry.Value.RemovedAt <= removedUpTo))
        {
            _entries.Remove(key);
        }
    }

    /// <summary>The token changes at once, and its callbacks run on another thread.</summary>
    public void Signal()
    {
        _ = _changed?.CancelAsync();
        _changed = null;
    }

    private sealed class Entry(EndpointRecord address, (long Update, long Revision) putAt)
    {
        public EndpointRecord Address => address;

        public (long Update, long Revision) PutAt => putAt;

        public long RemovedAt { get; set; } = Never;

        public bool IsTaken { get; set; }

        // One process may register several names, and only the owner tells that from a crashed predecessor whose
        // lease has not expired yet. A successor that has withdrawn may still listen.
        public bool YieldsTo(Entry other)
        {
            var areOwnersKnown = Address.Owner is not null && other.Address.Owner is not null;
            return areOwnersKnown
                ? Address.Owner != other.Address.Owner && other.PutAt.CompareTo(PutAt) > 0
                : other.RemovedAt > RemovedAt;
        }
    }
}
