using ActorEtcd.Client;
using Microsoft.Extensions.Logging;

namespace ActorEtcd.Host.ServiceDiscovery;

// While the store is down, no instance can withdraw and no lease expires, so the caller checks the instances itself.
internal sealed partial class ServiceDirectory
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(2);

    private volatile bool _isDisposed;
    private HashSet<EndpointRecord> _unreachable = [];

    private async Task BridgeOutagesAsync(ListenerProbe probe)
    {
        var pause = Task.Delay(CheckInterval, Time);
        while (true)
        {
            await pause.ConfigureAwait(false);
            if (_isDisposed)
            {
                return;
            }

            pause = Task.Delay(CheckInterval, Time);
            var nextHealth = Etcd.NextHealthOf(_etcd);
            if (!_listed.Task.IsCompleted)
            {
                await ListStaleAsync(probe).ConfigureAwait(false);
            }
            else if (!CanRegister())
            {
                await CheckAsync(probe, static (service, _) => service.IsCalled).ConfigureAwait(false);
            }
            else if (_unreachable.Count > 0)
            {
                // A stopped instance stays registered for one TTL after the outage.
                await CheckAsync(probe, (_, address) => _unreachable.Contains(address)).ConfigureAwait(false);
            }
            else
            {
                await nextHealth.ConfigureAwait(false);
            }
        }
    }

    private async Task ListStaleAsync(ListenerProbe probe)
    {
        var range = EtcdRange.Prefix(_prefix);
        var listing = _etcd is Etcd client ? await client.ListStaleAsync(range).ConfigureAwait(false) : null;
        lock (_gate)
        {
            if (listing is null || _updates > 0)
            {
                return;
            }

            Apply(listing);
        }

        Log.LogWarning("using one member's copy of {Prefix}, which may be stale, until the store lists it", _prefix);
        await CheckAsync(probe, static (service, _) => service.IsCalled).ConfigureAwait(false);
        _listed.TrySetResult();
    }

    private async Task CheckAsync(ListenerProbe probe, Func<ServiceInstances, EndpointRecord, bool> isDue)
    {
        (ServiceInstances Service, EndpointRecord Address)[] due;
        lock (_gate)
        {
            due =
            [
                .. _services.Values.SelectMany(service => service.Find(static _ => true)
                    .Where(address => isDue(service, address)).Select(address => (service, address))),
            ];
        }

        var accepts = await Task.WhenAll(due.Select(one => probe.AcceptsAsync(one.Address))).ConfigureAwait(false);
        lock (_gate)
        {
            var before = _unreachable;
            _unreachable = [.. due.Where((_, index) => !accepts[index]).Select(static one => one.Address)];
            foreach (var (service, address) in due)
            {
                if (before.Contains(address) != _unreachable.Contains(address))
                {
                    service.Signal();
                }
            }
        }
    }
}
