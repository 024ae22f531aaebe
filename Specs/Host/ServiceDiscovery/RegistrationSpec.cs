using System.Net;
using ActorEtcd.Client;
using ActorEtcd.Host.Api.Workers;
using ActorEtcd.Host.ServiceDiscovery;
using ActorEtcd.Specs.Host.Member.Api;
using ActorEtcd.Specs.Host.Member.Embedding;
using ActorEtcd.Specs.Host.Member.Hosting;
using ActorEtcd.Specs.Support;
using ActorEtcd.TestKit;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.ServiceDiscovery;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace ActorEtcd.Specs.Host.ServiceDiscovery;

/// <summary>A registration follows its host. No registered address is contacted.</summary>
public sealed class RegistrationSpec(ContractStore.Embedded store) : IClassFixture<ContractStore.Embedded>
{
    private const string Address = "127.0.0.1:1";

    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    private readonly string _prefix = $"{Guid.NewGuid():N}";

    private Etcd Etcd => store.Instance.Etcd;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task All_names_are_withdrawn_while_a_job_still_runs(bool isSignal)
    {
        var (builder, job) = (Builder(), new Job());
        builder.Services.AddEtcdServiceRegistration("basket").AddEtcdLeaderService<Worker>(_prefix).AddSingleton(job);
        using var host = builder.Build();
        await host.StartAsync();
        await job.Begun.Task.WaitAsync(Application.WaitTimeout);
        await RegisteredAsync(Address, Address);

        var stopping = isSignal
            ? Task.Run(host.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication)
            : host.StopAsync();

        await RegisteredAsync();
        job.End.SetResult();
        await stopping.WaitAsync(Application.WaitTimeout);
    }

    [Fact]
    public async Task Stop_does_not_wait_for_a_silent_store()
    {
        var (builder, time) = (Builder(), new FakeTimeProvider());
        builder.Services.AddSingleton(new HostContext { Time = time }).AddSingleton<IEtcd>(new SilentEtcd(Etcd));
        using var host = builder.Build();
        await host.StartAsync();
        await RegisteredAsync(Address);

        var stopping = host.StopAsync();

        await TestHosts.UntilAsync("the stop", () =>
        {
            time.Advance(TimeSpan.FromSeconds(4));
            return stopping.IsCompletedSuccessfully;
        });
    }

    [Theory]
    [InlineData("database")]
    [InlineData("ready")]
    public Task Instance_is_registered_unless_its_own_check_is_unhealthy(string selector)
    {
        var (builder, status) = (Builder(), HealthStatus.Healthy);
        builder.Services.Configure<EtcdRegistrationOptions>(all => all.HealthCheck = selector).AddHealthChecks()
            .AddCheck("database", () => new(status), ["ready"]).AddCheck("other", () => HealthCheckResult.Unhealthy());
        return builder.RunAsync(async _ =>
        {
            await RegisteredAsync(Address);
            status = HealthStatus.Unhealthy;
            await RegisteredAsync();
            status = HealthStatus.Degraded;
            await RegisteredAsync(Address);
        });
    }

    [Fact]
    public async Task Check_that_hangs_is_a_problem_and_an_unknown_one_is_refused()
    {
        await using var services = new ServiceCollection().AddLogging().AddHealthChecks()
            .AddAsyncCheck("hung", static () => new TaskCompletionSource<HealthCheckResult>().Task)
            .Services.BuildServiceProvider();
        var time = new FakeTimeProvider();

        var problem = new FollowedHealth(services, "hung").ProblemAsync(Hour, time, default);
        time.Advance(Hour);

        Assert.Matches("took more than", await problem.WaitAsync(Application.WaitTimeout));
        Assert.Throws<InvalidOperationException>(() => new FollowedHealth(services, "misspelled"));
    }

    [Fact]
    public Task Wildcard_follows_the_addresses_of_the_machine()
    {
        var builder = Builder("http://*:1");
        string[] addresses = ["192.0.2.1"];
        builder.Services.AddSingleton(new MachineAddresses(() => addresses.Select(IPAddress.Parse)));
        return builder.RunAsync(async _ =>
        {
            await RegisteredAsync("192.0.2.1:1");
            addresses = ["192.0.2.2"];
            await RegisteredAsync("192.0.2.2:1");
            addresses = [];
            await RegisteredAsync();
        });
    }

    [Fact]
    public async Task In_memory_server_registers_only_given_urls_and_does_not_drain()
    {
        using var log = new RecordedLog();
        var builder = WebHosts.NewBuilder();
        builder.WebHost.UseTestServer().UseUrls("http://127.0.0.1:2");
        SetUp(builder.Services, drain: Hour).AddSingleton<ILoggerFactory>(log)
            .AddEtcdServiceRegistration("given", static given => given.Urls.Add($"http://{Address}"));
        await using var app = await builder.ServeAsync("hello");

        await TestHosts.UntilAsync("the warning", () => log.Has(LogLevel.Warning, "cart, because it has no TCP"));
        await RegisteredAsync(Address);
        await app.StopAsync().WaitAsync(Application.WaitTimeout);
    }

    [Fact]
    public async Task Test_kit_runs_a_production_set_up_on_its_own_store_and_does_not_drain()
    {
        await using var cluster = await EtcdCluster.StartAsync(new EtcdClusterOptions
        {
            Members = 1,
            ConfigureHost = (host, _) =>
            {
                host.AddEtcdClient("etcd").AddKeyedEtcdClient("other");
                SetUp(host.Services, drain: Hour)
                    .AddEtcdServiceRegistration("given", static given => given.Urls.Add($"http://{Address}"));
            },
        });
        var member = cluster.Members[0];

        Assert.Same(member.Etcd, member.Services.GetRequiredKeyedService<IEtcd>("other"));
        await RegisteredAsync(Address);
        await member.StopAsync().WaitAsync(Application.WaitTimeout);
    }

    [Fact]
    public Task One_name_is_registered_below_each_of_two_prefixes()
    {
        var builder = Builder();
        builder.Services.AddEtcdServiceRegistration("cart", cart => cart.Prefix = $"{_prefix}/new");
        return builder.RunAsync(_ => RegisteredAsync(Address, Address));
    }

    [Fact]
    public async Task Two_ports_of_one_scheme_are_registered_with_a_warning()
    {
        using var log = new RecordedLog();
        var builder = WebHosts.NewBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0", "http://127.0.0.1:0");
        SetUp(builder.Services, drain: default).AddSingleton<ILoggerFactory>(log);
        await using var app = await builder.ServeAsync("hello");

        await RegisteredAsync([.. app.Urls.Select(static url => new Uri(url).Authority).Order(StringComparer.Ordinal)]);
        Assert.True(log.Has(LogLevel.Warning, "all ports"));
    }

    [Fact]
    public Task Callback_that_blocks_the_stop_does_not_delay_the_withdrawal() => Builder().RunAsync(async services =>
    {
        await RegisteredAsync(Address);
        var lifetime = services.GetRequiredService<IHostApplicationLifetime>();
        var withdrawal = RegisteredAsync();
        lifetime.ApplicationStopping.Register(withdrawal.Wait);

        await Task.WhenAll(Task.Run(lifetime.StopApplication), withdrawal);
    });

    [Fact]
    public Task Later_service_that_blocks_the_stop_does_not_delay_the_withdrawal()
    {
        var builder = Builder();
        builder.Services.AddHostedService(_ => new SlowToStop(() => RegisteredAsync()));
        return builder.RunAsync(_ => RegisteredAsync(Address));
    }

    [Fact]
    public async Task Entries_of_others_at_a_bound_address_are_not_deleted()
    {
        await PutAsync("old/dotnet", owner: "other");
        await PutAsync("old/go", owner: null);

        await OwnerBuilder().RunAsync(_ => RegisteredAsync(Address, "dotnet", "go"));
    }

    [Fact]
    public Task Running_instance_is_found_although_a_later_owner_has_its_address()
    {
        var builder = OwnerBuilder();
        builder.Services.AddEtcdServiceDiscovery(_prefix);
        return builder.RunAsync(async services =>
        {
            await RegisteredAsync(Address);

            await PutAsync("basket/1", owner: "other");

            var resolver = services.GetRequiredService<ServiceEndpointResolver>();
            await FoundAsync("http://basket");
            await FoundAsync("http://cart");
            await FoundAsync("http://basket");

            Task FoundAsync(string url) => Poll.UntilAsync(url, Application.WaitTimeout, async () =>
                (await resolver.GetEndpointsAsync(url, default)).Endpoints.Count == 1);
        });
    }

    [Theory]
    [InlineData("other", 1, 6, true)]
    [InlineData("other", 1, 4, false)]
    [InlineData("other", 2, 6, false)]
    [InlineData("us", 1, 6, false)]
    [InlineData(null, 1, 6, false)]
    public void Claim_is_contested_only_by_a_later_owner(string? owner, int port, long revision, bool expected)
    {
        var own = new EndpointRecord("http", "a", 1) { Owner = "us" };
        var value = (own with { Owner = owner, Port = port }).ToJson();
        var put = new EtcdEvent(IsDelete: false, new EtcdEntry("key", value, revision, revision, 1, default));

        Assert.Equal(expected, new AddressClaim(own, "own", Revision: 5, default).IsContestedBy(put));
    }

    [Fact]
    public async Task Claim_leaves_its_key_to_the_instance_that_has_overwritten_it()
    {
        var own = new EndpointRecord(null, "127.0.0.1", 1) { Owner = "us" };
        var key = $"{_prefix}/cart/1";
        var claim = new AddressClaim(own, key, await Etcd.PutAsync(key, own.ToJson()), default);
        var successor = await PutAsync("cart/1", owner: "other");

        await claim.ShareWhenContestedAsync(Etcd, _prefix, default).WaitAsync(Application.WaitTimeout);

        Assert.Equal(successor, (await Etcd.GetAsync(key))!.Lease);
    }

    [Fact]
    public async Task Claim_finds_a_later_owner_without_listing_all_services()
    {
        var own = new EndpointRecord(null, "127.0.0.1", 1) { Owner = "us" };
        var key = $"{_prefix}/cart/1";
        var claim = new AddressClaim(own, key, await Etcd.PutAsync(key, own.ToJson()), default);
        await PutAsync("basket/1", owner: "other");

        await claim.ShareWhenContestedAsync(new Unlisted(Etcd), _prefix, default).WaitAsync(Application.WaitTimeout);

        Assert.Equal((own with { Owner = null }).ToJson(), (await Etcd.GetAsync(key))!.ToString());
    }

    private Task<LeaseId> PutAsync(string key, string? owner) => Etcd.PutExpiringAsync(
        $"{_prefix}/{key}", new EndpointRecord(null, "127.0.0.1", 1) { Owner = owner }.ToJson(), Hour);

    /// <summary>An application that has <see cref="Address"/> to itself.</summary>
    private HostApplicationBuilder OwnerBuilder()
    {
        var builder = Builder("http://*:1");
        builder.Services.AddSingleton(new MachineAddresses(static () => []));
        return builder;
    }

    private HostApplicationBuilder Builder(string url = $"http://{Address}")
    {
        var builder = TestHosts.NewBuilder();
        SetUp(builder.Services, drain: TimeSpan.FromMilliseconds(1))
            .Configure<EtcdRegistrationOptions>(all => all.Urls.Add(url));
        return builder;
    }

    // The application's clock stands still, which must not matter.
    private IServiceCollection SetUp(IServiceCollection services, TimeSpan drain) => services
        .AddSingleton<IEtcd>(Etcd).AddSingleton<TimeProvider>(new FakeTimeProvider())
        .Configure<HostOptions>(static host => host.ShutdownTimeout = Hour)
        .AddEtcdServiceRegistration("cart").Configure<EtcdRegistrationOptions>(all =>
        {
            (all.Prefix, all.TimeToLive, all.DrainDelay) = (_prefix, Hour, drain);
            all.CheckInterval = TimeSpan.FromMilliseconds(20);
        });

    private Task RegisteredAsync(params string[] addresses)
        => Poll.UntilAsync($"[{string.Join(' ', addresses)}]", Application.WaitTimeout, async () =>
            addresses.SequenceEqual(
                (await Etcd.GetPrefixAsync(_prefix)).Select(static entry => entry.Key.ToString().Split('/')[^1])));

    private sealed class Job
    {
        public TaskCompletionSource Begun { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource End { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    private sealed class Worker(Job job) : IEtcdLeaderWorker
    {
        public Task RunAsync(IEtcdHeldKey term, CancellationToken cancellationToken)
        {
            job.Begun.TrySetResult();
            return job.End.Task;
        }
    }

    private sealed class SlowToStop(Func<Task> stopping) : BackgroundService, IHostedLifecycleService
    {
        public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StoppingAsync(CancellationToken cancellationToken) => stopping();

        public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        protected override Task ExecuteAsync(CancellationToken stoppingToken) => Task.CompletedTask;
    }

    private sealed class Unlisted(Etcd inner) : DelegatingEtcd(inner)
    {
        public override IAsyncEnumerable<EtcdUpdate> ListAndWatchAsync(
            EtcdRange range, CancellationToken cancellationToken = default) => throw new NotSupportedException();
    }

    private sealed class SilentEtcd(Etcd inner) : DelegatingEtcd(inner)
    {
        public override async Task<IEtcdKeptLease> GrantLeaseAsync(
            TimeSpan timeToLive, CancellationToken cancellationToken = default)
            => new SilentLease(await GrantExpiringLeaseAsync(timeToLive, cancellationToken), CancellationToken.None);
    }

    private sealed record SilentLease(LeaseId Id, CancellationToken Lost) : IEtcdKeptLease
    {
        public ValueTask DisposeAsync() => new(new TaskCompletionSource().Task);
    }
}
