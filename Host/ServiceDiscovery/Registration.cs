using ActorEtcd.Client;
using ActorEtcd.Host.Api.Workers;
using Microsoft.Extensions.Logging;

namespace ActorEtcd.Host.ServiceDiscovery;

/// <summary>Keeps this instance's addresses below a target, under one lease.</summary>
internal sealed class Registration(
    IServiceProvider services, IEtcd etcd, string target, EtcdRegistrationOptions options)
    : RetryingService(services, "ActorEtcd.ServiceDiscovery", $"the registration in {target}")
{
    private AdvertisedAddresses _advertised = null!;
    private FollowedHealth? _health;
    private EndpointRecord[] _addresses = [];
    private bool _mayHaveCallers;
    private IEtcdKeptLease? _newest;

    /// <summary>
    /// The lease of the last acknowledged write. One that was lost in an outage may still hold the keys, so revoking it
    /// before they have moved to the next would withdraw an instance that serves.
    /// </summary>
    private IEtcdKeptLease? _holding;

    private string Folder => KeyNames.Folder(options.Prefix);

    private bool IsInTest => Context.IsInTestKit || _advertised.IsInMemory;

    public override Task StartedAsync(CancellationToken cancellationToken)
    {
        _advertised = new AdvertisedAddresses(Services, options, Context.Id);
        _health = options.HealthCheck is { } check ? new FollowedHealth(Services, check) : null;

        // The server does not tell what a port is for, and ports that serve alike must keep working.
        if (options.Urls.Count == 0 && _advertised.HasSeveralPortsOfOneScheme)
        {
            Log.LogWarning(
                "callers of {Target} use all ports of the web server in turn; if one is only for gRPC or management, "
                + "set EtcdRegistrationOptions.Urls to the others, such as http://*:8080",
                target);
        }

        return base.StartedAsync(cancellationToken);
    }

    protected override async Task AttemptAsync(CancellationToken stop)
    {
        var (wanted, problem) = await InspectAsync(stop).ConfigureAwait(false);
        if (!wanted.SequenceEqual(_addresses))
        {
            await WithdrawAsync().ConfigureAwait(false);
            _addresses = wanted;
        }

        if (problem is not null)
        {
            Log.LogWarning("this instance is not registered in {Target}, because {Reason}", target, problem);
        }

        await FirstAsync(problem is null ? [HoldAsync, ChangeAsync] : [ChangeAsync], stop).ConfigureAwait(false);
    }

    protected override async Task FinishAsync()
    {
        await WithdrawAsync().ConfigureAwait(false);
        if (_mayHaveCallers && !IsInTest)
        {
            await Task.Delay(options.DrainDelay, Time).ConfigureAwait(false);
        }
    }

    /// <summary>Runs the tasks until one ends, then cancels and awaits the others.</summary>
    private static async Task FirstAsync(IEnumerable<Func<CancellationToken, Task>> tasks, CancellationToken stop)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop);
        Task[] running = [.. tasks.Select(start => start(ended.Token))];
        var first = await Task.WhenAny(running).ConfigureAwait(false);
        await ended.CancelAsync().ConfigureAwait(false);
        await Task.WhenAll(running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await first.ConfigureAwait(false);
    }

    /// <returns>The addresses to register now, or why there are none.</returns>
    private async Task<(EndpointRecord[] Addresses, string? Problem)> InspectAsync(CancellationToken stop)
    {
        var addresses = _advertised.Current();
        var problem = addresses switch
        {
            [] when options.Subnet is { } subnet => $"it listens at no address in the subnet {subnet}",
            [] => "it has no TCP listener with an address; without a web server, set EtcdRegistrationOptions.Urls",
            _ when _health is null => null,
            _ => await _health.ProblemAsync(options.TimeToLive, Time, stop).ConfigureAwait(false),
        };
        return (problem is null ? addresses : [], problem);
    }

    private async Task ChangeAsync(CancellationToken stop)
    {
        do
        {
            await Task.Delay(options.CheckInterval, Time, stop).ConfigureAwait(false);
        }
        while ((await InspectAsync(stop).ConfigureAwait(false)).Addresses.SequenceEqual(_addresses));
    }

    /// <summary>Writes the keys, and returns when they must be written again.</summary>
    private async Task HoldAsync(CancellationToken stop)
    {
        if (_newest is null || _newest.Lost.IsCancellationRequested)
        {
            _newest = await etcd.GrantLeaseAsync(options.TimeToLive, stop).ConfigureAwait(false);
        }

        using var held = CancellationTokenSource.CreateLinkedTokenSource(stop, _newest.Lost);
        try
        {
            var claims = await RegisterAsync(_newest, held.Token).ConfigureAwait(false);
            await FirstAsync(claims.SelectMany(WatchesOf), held.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (held.IsCancellationRequested)
        {
            // The lease was lost, the addresses have changed, or the host stops.
        }
        catch (EtcdException failure) when (failure.Error == EtcdError.LeaseNotFound)
        {
            // Its next renewal would find that out only seconds later.
            await ReleaseAsync([_newest]).ConfigureAwait(false);
            throw;
        }

        Func<CancellationToken, Task>[] WatchesOf(AddressClaim claim)
            => [token => DeletionAsync(claim.Own, token), token => ShareAsync(claim, token)];
    }

    /// <summary>Revoking deletes the keys, unless a successor at the same address has taken them.</summary>
    private Task WithdrawAsync()
    {
        IEtcdKeptLease?[] leases = [_holding, _newest];
        _holding = _newest = null;
        return ReleaseAsync(leases.OfType<IEtcdKeptLease>().Distinct());
    }

    private async Task<AddressClaim[]> RegisterAsync(IEtcdKeptLease lease, CancellationToken cancellationToken)
    {
        var entries = await EntriesAsync(cancellationToken).ConfigureAwait(false);
        _mayHaveCallers = true;
        var puts = entries.Aggregate(
            etcd.Transaction(), (txn, address) => txn.ThenPut(address.KeyBelow(target), address.ToJson(), lease.Id));
        var written = await puts.CommitAsync(cancellationToken).ConfigureAwait(false);
        var keys = string.Join(", ", _addresses.Select(address => address.KeyBelow(target)));
        Log.LogInformation("registered this instance as {Keys}", keys);
        await ReplaceHoldingAsync(lease).ConfigureAwait(false);
        return [.. entries.Select(own => new AddressClaim(own, own.KeyBelow(target), written.Revision, lease.Id))];
    }

    private Task ReplaceHoldingAsync(IEtcdKeptLease lease)
    {
        var former = _holding;
        _holding = lease;
        return former is null || former == lease ? Task.CompletedTask : ReleaseAsync([former]);
    }

    /// <summary>
    /// An owner that cannot see a later one never gives up its claim. Callers would drop it for good, because of an
    /// entry that any other service may write.
    /// </summary>
    private async Task<EndpointRecord[]> EntriesAsync(CancellationToken cancellationToken)
    {
        try
        {
            if (_addresses.Any(static address => address.Owner is not null))
            {
                await etcd.CountAsync(EtcdRange.Prefix(Folder), cancellationToken).ConfigureAwait(false);
            }

            return _addresses;
        }
        catch (EtcdException failure) when (failure.Error == EtcdError.PermissionDenied)
        {
            Log.LogWarning(
                "grant read permission on {Prefix}, or callers notice a reused address only when its old lease expires",
                Folder);
            return [.. _addresses.Select(static address => address with { Owner = null })];
        }
    }

    private async Task ShareAsync(AddressClaim claim, CancellationToken held)
    {
        await claim.ShareWhenContestedAsync(etcd, Folder, held).ConfigureAwait(false);

        // Registering again would claim the address back, and the two would take turns without end.
        await Task.Delay(Timeout.InfiniteTimeSpan, Time, held).ConfigureAwait(false);
    }

    /// <summary>Waits until the address's key is missing.</summary>
    private async Task DeletionAsync(EndpointRecord address, CancellationToken held)
    {
        try
        {
            await etcd.ListAndWatchAsync(address.KeyBelow(target), held)
                .AnyAsync(static update => update.Events is [] or [.., { IsDelete: true }], held)
                .ConfigureAwait(false);
        }
        catch (EtcdException failure) when (failure.Error == EtcdError.PermissionDenied)
        {
            // The key is written, and writing it again would only wake every caller.
            Log.LogWarning("grant read permission on {Key}, or its deletion goes unnoticed", address.KeyBelow(target));
            await Task.Delay(Timeout.InfiniteTimeSpan, Time, held).ConfigureAwait(false);
        }
    }
}
