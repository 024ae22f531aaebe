using ActorEtcd.Client;
using ActorEtcd.Host.Member.Hosting;
using Microsoft.Extensions.Logging;

namespace ActorEtcd.Host.ServiceDiscovery;

/// <summary>Keeps this instance's addresses below a target, under one lease.</summary>
internal sealed class Registration(
    IServiceProvider services, IEtcd etcd, string target, EtcdRegistrationOptions options)
    : RetryingService(services, "ActorEtcd.ServiceDiscovery", $"the registration in {target}")
{
    private EndpointRecord[] _addresses = [];
    private IEtcdKeptLease? _newest;

    /// <summary>
    /// The lease of the last acknowledged write. One that was lost in an outage may still hold the keys, so revoking it
    /// before they have moved to the next would withdraw an instance that serves.
    /// </summary>
    private IEtcdKeptLease? _holding;

    public override Task StartedAsync(CancellationToken cancellationToken)
    {
        _addresses = AdvertisedAddresses.Of(Services, options);
        return base.StartedAsync(cancellationToken);
    }

    protected override async Task AttemptAsync(CancellationToken stop)
    {
        if (_newest is null || _newest.Lost.IsCancellationRequested)
        {
            _newest = await etcd.GrantLeaseAsync(options.TimeToLive, stop).ConfigureAwait(false);
        }

        using var held = CancellationTokenSource.CreateLinkedTokenSource(stop, _newest.Lost);
        try
        {
            await RegisterAsync(_newest, held.Token).ConfigureAwait(false);
            var deletions = _addresses.Select(address => DeletionAsync(address, held)).ToArray();
            await Task.WhenAll(deletions).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (held.IsCancellationRequested)
        {
            // A key was deleted, the lease was lost, or the host stops.
        }
        catch (EtcdException failure) when (failure.Error == EtcdError.LeaseNotFound)
        {
            // Its next renewal would find that out only seconds later.
            await _newest.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Revoking deletes the keys, unless a successor at the same address has taken them.</summary>
    protected override async Task FinishAsync()
    {
        if (_newest is not null)
        {
            await ReplaceHoldingAsync(_newest).ConfigureAwait(false);
            await _newest.DisposeAsync().ConfigureAwait(false);
            await Task.Delay(options.DrainDelay, Time).ConfigureAwait(false);
        }
    }

    private async Task RegisterAsync(IEtcdKeptLease lease, CancellationToken cancellationToken)
    {
        var puts = _addresses.Aggregate(
            etcd.Transaction(), (txn, address) => txn.ThenPut(address.KeyBelow(target), address.ToJson(), lease.Id));
        await puts.CommitAsync(cancellationToken).ConfigureAwait(false);
        var keys = string.Join(", ", _addresses.Select(address => address.KeyBelow(target)));
        Log.LogInformation("registered this instance as {Keys}", keys);
        await ReplaceHoldingAsync(lease).ConfigureAwait(false);
    }

    private ValueTask ReplaceHoldingAsync(IEtcdKeptLease lease)
    {
        var former = _holding;
        _holding = lease;
        return former is null || former == lease ? default : former.DisposeAsync();
    }

    /// <summary>Waits until the address's key is missing, and ends the waits for the other keys.</summary>
    private async Task DeletionAsync(EndpointRecord address, CancellationTokenSource held)
    {
        try
        {
            await etcd.ListAndWatchAsync(address.KeyBelow(target), held.Token)
                .AnyAsync(static update => update.Events is [] or [.., { IsDelete: true }], held.Token)
                .ConfigureAwait(false);
        }
        catch (EtcdException failure) when (failure.Error == EtcdError.PermissionDenied)
        {
            // The key is written, and writing it again would only wake every caller.
            Log.LogWarning("grant read permission on {Key}, or its deletion goes unnoticed", address.KeyBelow(target));
            await Task.Delay(Timeout.InfiniteTimeSpan, Time, held.Token).ConfigureAwait(false);
        }
        finally
        {
            await held.CancelAsync().ConfigureAwait(false);
        }
    }
}
