using ActorEtcd.Client;
using ActorEtcd.Host.Api.Workers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Primitives;

namespace ActorEtcd.Host.ServiceDiscovery;

/// <summary>
/// A copy of all registrations below a prefix. One watch serves any number of names, also those that are first called
/// during an outage. It outlives the providers, which the resolver disposes while YARP still waits for their tokens.
/// </summary>
internal sealed partial class ServiceDirectory : RetryingService
{
    private static readonly TimeSpan FirstListingTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan SweepInterval = TimeSpan.FromMinutes(1);

    private readonly IEtcd _etcd;
    private readonly string _prefix;
    private readonly ITimer _sweeps;
    private readonly TaskCompletionSource _listed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Task _ready;
    private readonly Lock _gate = new();
    private readonly Dictionary<string, ServiceInstances> _services = new(StringComparer.OrdinalIgnoreCase);
    private readonly ServiceInstances.Claims _claims = new();
    private long _updates;
    private long _updatesAtSweep;

    public ServiceDirectory(IServiceProvider services, string prefix)
        : base(services, "ActorEtcd.ServiceDiscovery", $"the watch of {prefix}")
    {
        (_etcd, _prefix) = (services.GetRequiredService<IEtcd>(), prefix);
        _ready = WaitForListingAsync();
        _sweeps = Time.CreateTimer(_ => Sweep(), state: null, SweepInterval, SweepInterval);
        _ = BridgeOutagesAsync(services.GetService<ListenerProbe>() ?? ListenerProbe.Tcp);

        // YARP resolves its destinations before the host starts.
        Start();
    }

    /// <summary>The addresses of a service, and a token that signals every change after exactly this list.</summary>
    public async ValueTask<(EndpointRecord[] Addresses, IChangeToken Changed)> FindAsync(
        string name, Func<EndpointRecord, bool> isUsable, CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            // A stale listing is checked for those who wait for it.
            ServiceOf(name).IsCalled = true;
        }

        await _ready.WaitAsync(cancellationToken).ConfigureAwait(false);
        lock (_gate)
        {
            var service = ServiceOf(name);
            var registered = service.Find(isUsable);
            EndpointRecord[] listening = [.. registered.Where(address => !_unreachable.Contains(address))];
            return (listening.Length > 0 ? listening : registered, service.Changed);
        }
    }

    /// <summary>It runs already, and must not stop with the registrations.</summary>
    public override Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Keeps watching, because a host that drains its requests still calls other services.</summary>
    public override Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public override void Dispose()
    {
        _sweeps.Dispose();
        _isDisposed = true;
        _listed.TrySetResult();
        base.Dispose();
    }

    protected override async Task AttemptAsync(CancellationToken stop)
    {
        await foreach (var update in _etcd.ListAndWatchAsync(EtcdRange.Prefix(_prefix), stop).ConfigureAwait(false))
        {
            lock (_gate)
            {
                Apply(update);
            }

            _listed.TrySetResult();
        }

        throw new EtcdException(EtcdError.Stopped);
    }

    private async Task WaitForListingAsync()
    {
        await _listed.Task.WaitAsync(FirstListingTimeout, Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!_listed.Task.IsCompleted)
        {
            Log.LogWarning("no service is found until the store lists {Prefix}; check its health", _prefix);
        }
    }

    private void Apply(EtcdUpdate update)
    {
        _updates++;
        if (update.IsListing)
        {
            foreach (var service in _services.Values)
            {
                service.RemoveAll(_updates);
            }
        }

        foreach (var change in update.Events)
        {
            var key = change.Key.ToString();
            if (key[_prefix.Length..].Split('/', 2) is not [var name, var instance])
            {
                continue;
            }

            if (change.IsDelete)
            {
                ServiceOf(name).Remove(key, _updates);
            }
            else if (EndpointRecord.FromEntry(instance, change.Value) is { } address)
            {
                ServiceOf(name).Put(key, address, _updates, change.Revision);
            }
            else
            {
                ServiceOf(name).Remove(key, _updates);
                var printable = EndpointRecord.Printable(key);
                Log.LogWarning("skipped '{Key}': its value must be JSON whose Addr is a host and a port", printable);
            }
        }

        _claims.HideTaken();
    }

    private ServiceInstances ServiceOf(string name)
        => _services.TryGetValue(name, out var service) ? service : _services[name] = new(_claims);

    private void Sweep()
    {
        var canRegister = CanRegister();
        lock (_gate)
        {
            foreach (var (name, service) in _services)
            {
                service.Settle(upTo: canRegister ? _updatesAtSweep : 0);

                // Composite tokens release their callbacks only at a signal. This also stands in for the resolver's
                // polling of other providers, which our token turns off.
                service.Signal();
                if (service.IsEmpty)
                {
                    _services.Remove(name);
                }
            }

            _updatesAtSweep = canRegister ? _updates : 0;
        }
    }

    private bool CanRegister()
    {
        try
        {
            return Etcd.KnownHealthOf(_etcd).IsHealthy;
        }
        catch (Exception)
        {
            // The store may be the application's own class, and an exception in a timer would end the process.
            return false;
        }
    }
}
