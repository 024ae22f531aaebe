using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Primitives;

namespace ActorEtcd.Host.ServiceDiscovery;

/// <summary>The registrations of one service, and those that were removed lately. Not thread-safe.</summary>
[SuppressMessage("Reliability", "CA1001", Justification = "A cancellation source without a timer holds no resources.")]
internal sealed class ServiceInstances(ServiceInstances.Claims claims)
{
    private const long Never = long.MaxValue;

    // Removals are numbered by the directory's updates, because revisions go back at a restore.
    private readonly Dictionary<string, Entry> _entries = [];
    private CancellationTokenSource? _changed;

    public bool IsEmpty => _entries.Count == 0;

    /// <summary>Whether this application has looked the service up.</summary>
    public bool IsCalled { get; set; }

    public IChangeToken Changed => new CancellationChangeToken((_changed ??= new()).Token);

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
        // A service that registers again after an outage is no successor of those that shared its address before.
        var rivals = claims.Edit(address);
        var former = rivals.Find(rival => rival.Service == this && rival.Address == address && !rival.IsTaken);
        Drop(key);
        _entries[key] = new Entry(this, address, (update, revision)) { ArrivedAt = former?.ArrivedAt ?? update };
        rivals.Add(_entries[key]);
        Signal();
    }

    public void Remove(string key, long update)
    {
        if (_entries.TryGetValue(key, out var entry) && entry.RemovedAt == Never)
        {
            entry.RemovedAt = update;
            claims.Edit(entry.Address);
            Signal();
        }
    }

    public void RemoveAll(long update) => _entries.Keys.ToList().ForEach(key => Remove(key, update));

    /// <summary>Forgets old removals, and notes that the registered instances were alive at that update.</summary>
    /// <param name="upTo">An update since which instances have had time to register again, or to expire.</param>
    public void Settle(long upTo)
    {
        foreach (var (key, entry) in _entries)
        {
            if (!entry.IsRemoved)
            {
                entry.AliveAt = Math.Max(entry.AliveAt, upTo);
            }
            else if (entry.RemovedAt <= upTo)
            {
                Drop(key);
            }
        }
    }

    /// <summary>The token changes at once, and its callbacks run on another thread.</summary>
    public void Signal()
    {
        _ = _changed?.CancelAsync();
        _changed = null;
    }

    private void Drop(string key)
    {
        if (_entries.Remove(key, out var entry))
        {
            claims.Edit(entry.Address).Remove(entry);
        }
    }

    /// <summary>The entries of all services by address, so that a change costs the same among any number.</summary>
    public sealed class Claims
    {
        private readonly Dictionary<(string Host, int Port), List<Entry>> _byAddress = [];
        private readonly HashSet<(string Host, int Port)> _edited = [];

        /// <summary>Returns the entries of an address, and marks them for <see cref="HideTaken"/>.</summary>
        public List<Entry> Edit(EndpointRecord address)
        {
            var key = (address.Host, address.Port);
            _edited.Add(key);
            return _byAddress.TryGetValue(key, out var rivals) ? rivals : _byAddress[key] = [];
        }

        /// <summary>Hides each entry whose address now belongs to another process, as when an IP is reused.</summary>
        public void HideTaken()
        {
            foreach (var address in _edited)
            {
                var rivals = _byAddress[address];
                foreach (var entry in rivals)
                {
                    // A removed entry must not reappear when its successor is forgotten.
                    var isTaken = entry is { IsRemoved: true, IsTaken: true } || rivals.Exists(entry.YieldsTo);
                    if (entry.IsTaken != isTaken)
                    {
                        entry.IsTaken = isTaken;
                        entry.Service.Signal();
                    }
                }

                if (rivals.Count == 0)
                {
                    _byAddress.Remove(address);
                }
            }

            _edited.Clear();
        }
    }

    public sealed class Entry(ServiceInstances service, EndpointRecord address, (long Update, long Revision) putAt)
    {
        public ServiceInstances Service => service;

        public EndpointRecord Address => address;

        public (long Update, long Revision) PutAt { get; } = putAt;

        /// <summary>The update since which its service has had this address.</summary>
        public long ArrivedAt { get; init; }

        /// <summary>The last update at which its instance is taken to have run.</summary>
        public long AliveAt { get; set; } = putAt.Update;

        public bool IsRemoved => RemovedAt != Never;

        public long RemovedAt { get; set; } = Never;

        public bool IsTaken { get; set; }

        // An earlier owner that still runs gives up its claim, and so is found again. Without owners, only the
        // fallback yields, and not to a service that it has run beside: the two may share a proxy.
        public bool YieldsTo(Entry other)
        {
            var areOwnersKnown = Address.Owner is not null && other.Address.Owner is not null;
            return areOwnersKnown
                ? Address.Owner != other.Address.Owner && other.PutAt.CompareTo(PutAt) > 0
                : IsRemoved && other.ArrivedAt > AliveAt;
        }
    }
}
