using ActorEtcd.Client;
using ActorEtcd.Host.Api.Workers;
using ActorEtcd.Specs.Host.Member.Api;
using ActorEtcd.Specs.Host.Member.Embedding;
using ActorEtcd.Specs.Host.Member.Hosting;
using ActorEtcd.Specs.Support;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace ActorEtcd.Specs.Host.ServiceDiscovery;

/// <summary>The life of a registration, on each back end.</summary>
public abstract class RegistrationContract(ContractStore store)
{
    private readonly string _prefix = $"{Guid.NewGuid():N}";

    private Etcd Etcd => store.Instance.Etcd;

    [Fact]
    public async Task Bound_address_is_registered_in_the_format_of_etcd_and_found()
    {
        await using var app = await Builder().ServeAsync("hello");
        var address = new Uri(app.Urls.Single()).Authority;

        var entry = await EntryAsync();

        Assert.Equal($"{_prefix}/cart/http/{address}", entry.Key.ToString());
        var owner = app.Services.GetRequiredService<HostContext>().Id;
        Assert.Equal($$"""{"Op":0,"Addr":"{{address}}","Metadata":null,"Owner":"{{owner}}"}""", entry.ToString());
        await Poll.UntilAsync("a response", Application.WaitTimeout, async () =>
            await app.Client("cart").GetStringAsync("http://cart") == "hello");
        await app.StopAsync();
    }

    [Fact]
    public async Task Deleted_key_and_revoked_lease_are_replaced()
    {
        await using var app = await Builder().ServeAsync("hello");

        await Etcd.DeleteAsync((await EntryAsync()).Key);
        var lease = (await EntryAsync()).Lease;
        await store.RevokeAsync(lease);

        Assert.NotEqual(lease, (await EntryAsync()).Lease);
        await app.StopAsync();
    }

    [Fact]
    public async Task Lease_that_only_its_owner_gave_up_is_replaced_without_a_gap()
    {
        using var loss = new CancellationTokenSource();
        await using var app = await Builder(new LosingEtcd(Etcd, loss.Token)).ServeAsync("hello");
        var first = await EntryAsync();

        await loss.CancelAsync();

        await Poll.UntilAsync("a new lease", Application.WaitTimeout, async () =>
            (await EntryAsync()).Lease != first.Lease);
        Assert.Equal(first.CreateRevision, (await EntryAsync()).CreateRevision);
        await app.StopAsync();
    }

    [Fact]
    public async Task Instance_that_may_not_read_writes_its_key_once_for_each_lease()
    {
        using var loss = new CancellationTokenSource();
        var etcd = new WriteOnlyEtcd(new LosingEtcd(Etcd, loss.Token));
        var builder = WebHosts.NewBuilder();

        // Time stands still, so a registration that pauses for a retry never gets a second lease.
        builder.Services.AddSingleton(new HostContext { Time = new FakeTimeProvider() });
        builder.Services.AddSingleton<IEtcd>(etcd).AddEtcdServiceRegistration("cart", cart
            => (cart.Prefix, cart.TimeToLive, cart.DrainDelay) = (_prefix, TimeSpan.FromHours(1), TimeSpan.Zero));
        await using var app = await builder.ServeAsync("hello");
        await etcd.Refused.Task.WaitAsync(Application.WaitTimeout);
        var first = await EntryAsync();

        await loss.CancelAsync();

        await Poll.UntilAsync("a new lease", Application.WaitTimeout, async () =>
            (await EntryAsync()).Lease != first.Lease);
        Assert.Equal(2, (await EntryAsync()).Version);
        await app.StopAsync();
    }

    [Fact]
    public async Task Instance_that_could_not_see_a_later_owner_names_none()
    {
        await using var app = await Builder(new WriteOnlyEtcd(Etcd)).ServeAsync("hello");

        Assert.Contains("\"Owner\":null", (await EntryAsync()).ToString(), StringComparison.Ordinal);
        await app.StopAsync();
    }

    [Fact]
    public async Task Stopping_instance_withdraws_and_serves_until_the_drain_delay_has_passed()
    {
        var time = new FakeTimeProvider();
        var builder = Builder(drain: TimeSpan.FromSeconds(1));
        builder.Services.AddSingleton(new HostContext { Time = time });
        await using var app = await builder.ServeAsync("hello");
        var key = (await EntryAsync()).Key;

        var stopping = app.StopAsync();

        await Poll.UntilAsync("the withdrawal", Application.WaitTimeout, async () => await Etcd.GetAsync(key) is null);
        Assert.Equal("hello", await app.Client().GetStringAsync(app.Urls.Single()));
        await TestHosts.UntilAsync("the stop", () =>
        {
            time.Advance(TimeSpan.FromSeconds(1));
            return stopping.IsCompletedSuccessfully;
        });
    }

    private WebApplicationBuilder Builder(IEtcd? etcd = null, TimeSpan drain = default)
    {
        var builder = WebHosts.NewBuilder();
        builder.Services.AddSingleton(etcd ?? Etcd).AddEtcdServiceRegistration(
            "cart", cart => (cart.Prefix, cart.TimeToLive, cart.DrainDelay) = (_prefix, TimeSpan.FromHours(1), drain));
        builder.Services.AddEtcdServiceDiscovery(_prefix).AddHttpClient("cart").AddServiceDiscovery();
        return builder;
    }

    private Task<EtcdEntry> EntryAsync() => Poll.UntilAsync(
        "the key", Application.WaitTimeout, async () => (await Etcd.GetPrefixAsync(_prefix)).SingleOrDefault());

    /// <summary>Its lease counts as lost while the store still has it, as after an outage.</summary>
    private sealed class LosingEtcd(IEtcd inner, CancellationToken loss) : DelegatingEtcd(inner)
    {
        public override async Task<IEtcdKeptLease> GrantLeaseAsync(
            TimeSpan timeToLive, CancellationToken cancellationToken = default)
        {
            var lease = await base.GrantLeaseAsync(timeToLive, cancellationToken);
            return loss.IsCancellationRequested ? lease : new LosableLease(lease, loss);
        }
    }

    private sealed class WriteOnlyEtcd(IEtcd inner) : DelegatingEtcd(inner)
    {
        public TaskCompletionSource Refused { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override Task<long> CountAsync(EtcdRange range, CancellationToken cancellationToken = default)
            => throw new EtcdException(EtcdError.PermissionDenied);

        public override IAsyncEnumerable<EtcdUpdate> ListAndWatchAsync(
            EtcdRange range, CancellationToken cancellationToken = default)
        {
            Refused.TrySetResult();
            throw new EtcdException(EtcdError.PermissionDenied);
        }
    }

    private sealed record LosableLease(IEtcdKeptLease Inner, CancellationToken Lost) : IEtcdKeptLease
    {
        public LeaseId Id => Inner.Id;

        public ValueTask DisposeAsync() => Inner.DisposeAsync();
    }
}

public sealed class RegistrationOfEmbeddedNodeSpec(ContractStore.Embedded store)
    : RegistrationContract(store), IClassFixture<ContractStore.Embedded>;
