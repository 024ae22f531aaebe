using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Primitives;

namespace ActorEtcd.Host.ServiceDiscovery;

/// <summary>The registrations of one service, and those that were removed lately. Not thread-safe.</summary>
[SuppressMessage("Reliability", "CA1001", Justification = "A cancellation source without a timer holds no resources.")]
internal sealed class ServiceInstances
{
    private const long Never = long.MaxValue;

    // Removals are numbered by the directory's updates, because revisions go back at a restore.
    private readonly Dictionary<string, (EndpointRecord Address, long RemovedAt)> _entries = [];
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
        var latest = _entries.Values.Where(entry => isUsable(entry.Address))
            .GroupBy(static entry => entry.RemovedAt, static entry => entry.Address)
            .MaxBy(static group => group.Key);
        return latest is null ? [] : [.. latest];
    }

    public void Put(string key, EndpointRecord address)
    {
        _entries[key] = (address, Never);
        Signal();
    }

    public void Remove(string key, long update)
    {
        if (_entries.TryGetValue(key, out var entry) && entry.RemovedAt == Never)
        {
            _entries[key] = (entry.Address, update);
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
}
