using System.Net;
using ActorEtcd.Client;
using ActorEtcd.Host.Member.Hosting;
using ActorEtcd.Host.ServiceDiscovery;
using ActorEtcd.Messages;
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
    public async Task Successor_deletes_only_the_entries_of_other_processes_at_its_address()
    {
        var (builder, context) = (OwnerBuilder(), new HostContext());
        builder.Services.AddSingleton(context);
        await PutAsync("crashed", owner: "other");
        await PutAsync("go");
        await PutAsync("neighbour", port: 2);
        await PutAsync("own", context.Id);
        await Etcd.PutAsync($"{_prefix}/old/static", $$"""{"Addr":"{{Address}}"}""");

        await builder.RunAsync(_ => RegisteredAsync(Address, "neighbour", "own", "static"));

        await RegisteredAsync("neighbour", "own", "static");
    }

    [Fact]
    public Task Instance_that_writes_its_key_again_deletes_nothing() => OwnerBuilder().RunAsync(async _ =>
    {
        await RegisteredAsync(Address);
        await PutAsync("alive", owner: "other");

        Assert.True(await Etcd.DeleteAsync($"{_prefix}/cart/http/{Address}"));

        await RegisteredAsync(Address, "alive");
    });

    [Fact]
    public async Task Instance_behind_a_proxy_deletes_nothing()
    {
        await PutAsync("proxy", owner: "other");

        await Builder().RunAsync(_ => RegisteredAsync(Address, "proxy"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Entry_that_has_moved_or_may_not_be_deleted_stays_beside_the_registration(bool isDenied)
    {
        await PutAsync("go");
        var builder = OwnerBuilder();
        builder.Services.AddSingleton<IEtcd>(new InterceptedDeletion(
            Etcd, () => isDenied ? throw new EtcdException(EtcdError.PermissionDenied) : PutAsync("go", port: 2)));

        await builder.RunAsync(_ => RegisteredAsync(Address, "go"));
    }

    private Task<LeaseId> PutAsync(string instance, string? owner = null, int port = 1) => Etcd.PutExpiringAsync(
        $"{_prefix}/old/{instance}", new EndpointRecord(null, "127.0.0.1", port) { Owner = owner }.ToJson(), Hour);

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

    private sealed class InterceptedDeletion(Etcd inner, Func<Task> before) : DelegatingEtcd(inner)
    {
        public override async Task<EtcdTransactionResult> CommitAsync(
            TxnRequest request, CancellationToken cancellationToken = default)
        {
            await (request.Success is [DeleteRangeRequest] ? before() : Task.CompletedTask);
            return await base.CommitAsync(request, cancellationToken);
        }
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
