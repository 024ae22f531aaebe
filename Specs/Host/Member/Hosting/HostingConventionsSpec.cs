using System.Net;
using System.Net.Sockets;
using ActorEtcd.Client;
using ActorEtcd.Host.Api.Injection;
using ActorEtcd.Host.Member.Hosting.Injection;
using ActorEtcd.Specs.Host.Member.Embedding;
using ActorEtcd.Specs.Host.ServiceDiscovery;
using ActorEtcd.Specs.Support;
using Akka.Configuration;
using Akka.Hosting;
using Medallion.Threading;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Hosting;

/// <summary>Options, connection strings, keyed services and health checks work as in other .NET libraries.</summary>
public sealed class HostingConventionsSpec : IDisposable
{
    private const string AkkaTerms = "(?i)akka|actor ?system|hocon|/user/|/system/";

    private readonly TempDir _data = new();
    private readonly HostApplicationBuilder _builder = TestHosts.NewBuilder();

    /// <summary>A port of this spec at which nothing listens.</summary>
    private readonly string _down = $"http://127.0.0.1:{FreePorts.Next()}";

    public void Dispose() => _data.Dispose();

    [Fact]
    public Task Client_takes_later_settings_and_is_only_degraded_by_an_outage()
    {
        _builder.AddEtcdClient("etcd", static etcd => etcd.Remote.User = "code").AddKeyedEtcdClient("a.b");
        _builder.AddKeyedEtcdClient("quiet", etcd => (etcd.Endpoints, etcd.HealthCheck.IsEnabled) = (_down, false));
        Set($"ConnectionStrings:etcd={_down},{_down} ConnectionStrings:a.b={_down}");
        Set("Remote:User=file Remote:Password=p HealthCheck:Tags:0=store", "ActorEtcd:etcd:");
        Set("HealthCheck:FailureStatus=Unhealthy", "ActorEtcd:a.b:");
        return _builder.RunAsync(async services =>
        {
            var etcd = services.GetRequiredService<IOptions<EtcdOptions>>().Value;
            Assert.Equal(($"{_down},{_down}", "code", "p"), (etcd.Endpoints, etcd.Remote.User, etcd.Remote.Password));
            Assert.Equal("etcd Degraded store, etcd_a.b Unhealthy", await HealthAsync(services));
        });
    }

    [Theory]
    [InlineData(false, true, null, "etcd Unhealthy store")]
    [InlineData(false, true, HealthStatus.Degraded, "etcd Degraded store")]
    [InlineData(true, true, null, "etcd Unhealthy store")]
    [InlineData(true, true, HealthStatus.Degraded, "etcd Degraded store")]
    [InlineData(true, false, null, "")]
    public Task Health_check_follows_its_options(bool usesAkka, bool isEnabled, HealthStatus? failure, string expected)
    {
        _builder.Services.AddHealthChecks();
        _ = usesAkka
            ? _builder.Services.AddEtcd().AddAkka("shop", akka => akka.WithEtcd(Configure))
            : _builder.Services.AddEtcd().Configure<EtcdOptions>(Configure);
        return _builder.RunAsync(async services => Assert.Equal(expected, await HealthAsync(services)));

        void Configure(EtcdOptions etcd)
        {
            (etcd.Endpoints, etcd.HealthCheck.IsEnabled, etcd.HealthCheck.FailureStatus) = (_down, isEnabled, failure);
            etcd.HealthCheck.Tags.Add("store");
        }
    }

    [Fact]
    public Task Fake_store_needs_no_options()
    {
        _builder.Services.AddEtcd().AddSingleton<IEtcd>(new Fake()).AddHealthChecks();
        return _builder.RunAsync(static async services => Assert.Empty(await HealthAsync(services)));
    }

    [Fact]
    public async Task Keyed_store_has_its_own_data_and_no_log_line_names_akka()
    {
        using var log = new RecordedLog();
        Set($"DataDirectory={_data.Path}/a InitialCluster=default={_down}", "ActorEtcd:etcd:");
        _builder.AddEtcdClient("etcd").Services.AddSingleton<ILoggerFactory>(log)
            .AddKeyedEtcd("b", etcd => etcd.DataDirectory = $"{_data.Path}/b");
        await _builder.RunAsync(async services =>
        {
            await services.GetRequiredKeyedService<IEtcd>("b").PutAsync("a", "1");
            Assert.Null(await services.GetRequiredService<IEtcd>().GetAsync("a"));
            await TestHosts.UntilAsync("the node's log", () => log.Has(LogLevel.Information, "published"));
        });

        Assert.All(
            log.Lines.Where(static line => line.Level > LogLevel.Debug),
            line => Assert.DoesNotMatch(AkkaTerms, line.Text.Replace(_data.Path, "", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("Name=a", "set ConnectionStrings:etcd")]
    [InlineData("Endpoint=URL", "'Endpoint'")]
    [InlineData("Endpoints=URL/path", "EtcdOptions.Endpoints: ")]
    [InlineData("Endpoints=URL DataDirectory=DIR", "EtcdOptions.DataDirectory and EtcdOptions.Endpoints are")]
    [InlineData("Endpoints=URL Remote:CaFile=DIR/none", "EtcdOptions.Remote.CaFile: ")]
    [InlineData("DataDirectory=DIR RetentionPeriod=1:00 RetentionRevisions=1", "RetentionPeriod or RetentionRevisions")]
    public async Task Invalid_store_option_is_named_without_akka_terms(string settings, string expected)
    {
        Set(settings.Replace("URL", _down).Replace("DIR", _data.Path), "ActorEtcd:etcd:");
        _builder.AddEtcdClient("etcd");

        var message = (await Assert.ThrowsAnyAsync<Exception>(() => _builder.RunAsync())).Message;

        Assert.Contains(expected, message, StringComparison.Ordinal);
        Assert.DoesNotMatch(AkkaTerms, message.Replace(_data.Path, "", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("cart:Host=0.0.0.0", "Host is '0.0.0.0'")]
    [InlineData("cart:Host=a.test:80", "Host is 'a.test:80'")]
    [InlineData("cart:Urls:0=a", "Urls has 'a'")]
    [InlineData("cart:Subnet=10.0.0.0", "Subnet is '10.0.0.0'")]
    [InlineData("cart:Subnet=10.0.0.0/8 cart:Host=a.test", "Host and Subnet")]
    [InlineData("cart:CheckInterval=0", "CheckInterval")]
    [InlineData("cart:CheckInterval=1", "CheckInterval")]
    [InlineData("cart:DrainDelay=1", "DrainDelay")]
    [InlineData("job:TimeToLive=0", "EtcdLeaderOptions.TimeToLive")]
    [InlineData("locks:TimeToLive=0", "EtcdDistributedLockOptions.TimeToLive")]
    public async Task Invalid_bound_option_fails_the_start(string settings, string expected)
    {
        Set(settings);
        _builder.Services.AddSingleton<IEtcd>(new Fake())
            .AddEtcdServiceRegistration("cart").AddEtcdLeaderService<Job>("job").AddEtcdDistributedLocks()
            .Configure<EtcdRegistrationOptions>("cart", _builder.Configuration.GetSection("cart"))
            .Configure<EtcdLeaderOptions>(_builder.Configuration.GetSection("job"))
            .Configure<EtcdDistributedLockOptions>(_builder.Configuration.GetSection("locks"));

        var failure = await Assert.ThrowsAsync<OptionsValidationException>(() => _builder.RunAsync());

        Assert.Contains(expected, failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Calls_with_and_without_a_name_apply_once_and_in_order()
    {
        using var services = _builder.Services
            .PostConfigure(Append("5")).PostConfigureAll(Append("6")).PostConfigure("job", Append("7"))
            .Configure<EtcdLeaderOptions>(static options => options.Value = "1")
            .AddEtcdLeaderService<Job>("job", Append("2")).Configure("other", Append("x"))
            .ConfigureAll(Append("3")).Configure(Append("4")).BuildServiceProvider();

        Assert.Equal("1234567", services.GetRequiredService<IOptionsMonitor<EtcdLeaderOptions>>().Get("job").Value);

        static Action<EtcdLeaderOptions> Append(string text) => options => options.Value += text;
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Stored_configuration_reaches_validation_and_constructors_of_hosted_services(bool usesAkka)
    {
        await TestHosts.WithNode(_data).RunAsync(
            static services => services.GetRequiredService<IEtcd>().PutAsync("config/Currency", "EUR"));
        var builder = usesAkka ? TestHosts.WithNode(_data) : _builder;
        builder.Services.AddHostedService<Till>().AddOptions<Shop>().Bind(builder.Configuration)
            .Validate(static shop => shop.Currency is not null).ValidateOnStart();
        builder.AddEtcdConfiguration("config/", static source => source.LoadTimeout = Application.WaitTimeout);
        if (!usesAkka)
        {
            builder.Services.AddEtcd(etcd => etcd.DataDirectory = _data.Path);
        }

        using var host = builder.Build();
        await Task.Run(() => host.StartAsync());

        Assert.Equal("EUR", host.Services.GetServices<IHostedService>().OfType<Till>().Single().Currency);
        await host.StopAsync();
    }

    /// <summary>The configuration loads through a validator of its own, which must not displace the host's.</summary>
    [Fact]
    public async Task Stored_configuration_that_is_invalid_fails_the_start()
    {
        _builder.AddEtcdConfiguration("config/", static source => source.LoadTimeout = Application.WaitTimeout);
        _builder.Services.AddEtcd(etcd => etcd.DataDirectory = _data.Path);
        _builder.Services.AddOptions<Shop>().Bind(_builder.Configuration)
            .Validate(static shop => shop.Currency is not null).ValidateOnStart();
        using var host = _builder.Build();

        await Assert.ThrowsAsync<OptionsValidationException>(() => Task.Run(() => host.StartAsync()));
    }

    [Fact]
    public async Task Second_client_without_a_key_is_refused()
    {
        Set($"ConnectionStrings:a={_down} ConnectionStrings:b={_down}");
        _builder.AddEtcdClient("a").AddEtcdClient("a").AddEtcdClient("b");

        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => _builder.RunAsync());

        Assert.Matches("'a' and 'b'.*AddKeyedEtcdClient", refusal.Message);
    }

    [Fact]
    public void Connection_string_is_found_under_the_portable_name_of_aspire()
    {
        Set($"ConnectionStrings:shop_etcd={_down}");
        using var services = _builder.AddEtcdClient("shop-etcd").Services.BuildServiceProvider();

        Assert.Equal(_down, services.GetRequiredService<IOptions<EtcdOptions>>().Value.Endpoints);
    }

    [Fact]
    public async Task Start_that_waits_for_stored_configuration_frees_its_thread_and_can_be_cancelled()
    {
        _builder.AddEtcdConfiguration("config/").Services.AddEtcd(etcd => etcd.Endpoints = _down);
        using var host = _builder.Build();
        using var cancel = new CancellationTokenSource();

        var start = host.StartAsync(cancel.Token);
        await cancel.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => start);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Start_under_another_lifetime_ends_at_its_token_or_timeout(bool hasTimeout)
    {
        var builder = WebHosts.NewBuilder();
        builder.AddEtcdConfiguration("config/").Services.AddEtcd(etcd => etcd.Endpoints = _down).Configure<HostOptions>(
            host => host.StartupTimeout = hasTimeout ? TimeSpan.FromMilliseconds(200) : Timeout.InfiniteTimeSpan);
        builder.WebHost.UseTestServer();
        using var cancel = new CancellationTokenSource();
        var loading = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        builder.Services.Configure<EtcdOptions>(_ => loading.SetResult());
        await using var app = builder.Build();

        var start = app.StartAsync(hasTimeout ? default : cancel.Token);
        await Task.WhenAny(loading.Task, start);
        await cancel.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => start);
    }

    [Fact]
    public async Task Start_on_a_ui_thread_creates_hosted_services_there_with_stored_configuration()
    {
        await using var store = Application.Start(_data);
        await store.Etcd.PutAsync("config/Tax", "7");
        (Thread?, string?) seen = default;
        _builder.AddEtcdConfiguration("config/").Services.AddSingleton<IEtcd>(store.Etcd).AddHostedService(_ =>
        {
            seen = (Thread.CurrentThread, _builder.Configuration["Tax"]);
            return new Till(Options.Create(new Shop()));
        });
        using var host = _builder.Build();
        var start = new TaskCompletionSource<Task>(TaskCreationOptions.RunContinuationsAsynchronously);
        var ui = new Thread(() =>
        {
            SynchronizationContext.SetSynchronizationContext(new BlockedContext());
            start.SetResult(host.StartAsync());
        });

        ui.Start();
        await start.Task.Unwrap().WaitAsync(Application.WaitTimeout);

        Assert.Equal((ui, "7"), seen);
        await host.StopAsync();
    }

    [Theory]
    [InlineData("config/", "Endpoints=URL", true)]
    [InlineData("", "IsJsonDocument=true", true)]
    [InlineData("", "Optional=true", false)]
    [InlineData("other/", "Endpoints=URL", false)]
    public async Task Source_that_has_loaded_warns_of_options_that_redirect_it(string name, string setting, bool warns)
    {
        using var log = new RecordedLog();
        await using var store = Application.Start(_data);
        Set(setting.Replace("URL", _down));
        _builder.AddEtcdConfiguration("config/", source => source.Store = store.Etcd).Services
            .AddSingleton<ILoggerFactory>(log).Configure<EtcdConfigurationSource>(name, _builder.Configuration);

        await _builder.RunAsync();

        Assert.Equal(warns, log.Has(LogLevel.Warning, "ignores Configure"));
    }

    [Fact]
    public Task Replaced_options_keep_a_test_away_from_the_configured_files()
    {
        var (services, data, real) = (_builder.Services, $"{_data.Path}/test", $"{_data.Path}/real");
        services.AddEtcd(etcd => (etcd.DataDirectory, etcd.WalDirectory) = ($"{real}/data", $"{real}/wal"));

        services.AddSingleton(Options.Create(new EtcdOptions { DataDirectory = data }));

        return _builder.RunAsync(async root =>
        {
            await root.GetRequiredService<IEtcd>().PutAsync("a", "1");
            Assert.False(Directory.Exists(real));
        });
    }

    [Fact]
    public async Task First_reload_may_use_a_container_that_creates_all_singletons_under_one_lock()
    {
        await using var store = Application.Start(_data);
        await store.Etcd.PutAsync("config/Tax", "7");
        var services = _builder.AddEtcdConfiguration("config/").Services.AddSingleton<IEtcd>(store.Etcd);
        var (container, create) = (new Lock(), services[0].ImplementationFactory!);
        services[0] = ServiceDescriptor.Singleton(typeof(IHostedService), root => Locked(() => create(root)));
        IConfiguration settings = _builder.Configuration;
        object? seen = null;
        settings.GetReloadToken().RegisterChangeCallback(_ => seen = Locked(() => settings["Tax"]!), state: null);

        await _builder.RunAsync();

        Assert.Equal("7", seen);

        object Locked(Func<object> resolve)
        {
            lock (container)
            {
                return resolve();
            }
        }
    }

    [Fact]
    public async Task Configuration_source_takes_the_options_named_after_its_prefix()
    {
        await using var store = Application.Start(_data);
        await store.Etcd.PutAsync("shop.json", """{"Currency":"EUR"}""");
        await store.Etcd.PutAsync("config/Tax", "7");
        Set("source:IsJsonDocument=true");
        _builder.AddEtcdConfiguration("config/").AddEtcdConfiguration("shop.json").Services
            .Configure<EtcdConfigurationSource>(all => all.Store = store.Etcd)
            .AddOptions<EtcdConfigurationSource>("shop.json").BindConfiguration("source").ValidateOnStart();

        await _builder.RunAsync(services =>
        {
            Assert.Equal(("EUR", "7"), (_builder.Configuration["Currency"], _builder.Configuration["Tax"]));
            Assert.Equal("config/", services.GetRequiredService<IOptions<EtcdConfigurationSource>>().Value.Prefix);
            return Task.CompletedTask;
        });
    }

    [Theory]
    [InlineData("LoadTimeout=-1", "EtcdConfigurationSource.LoadTimeout")]
    [InlineData("Optional=true", "own rule")]
    [InlineData("Endpoints=URL LoadTimeout=0", "could not be loaded from Endpoints")]
    public async Task Bound_option_of_a_configuration_source_can_fail_the_start(string settings, string expected)
    {
        Set(settings.Replace("URL", _down));
        _builder.AddEtcdConfiguration("config/").Services.AddOptions<EtcdConfigurationSource>()
            .Bind(_builder.Configuration).Validate(static source => !source.Optional, "own rule");

        Assert.Matches(expected, (await Assert.ThrowsAnyAsync<Exception>(() => _builder.RunAsync())).Message);
    }

    [Theory]
    [InlineData("clustering:Lease:Prefix", "akka.etcd.coordination.prefix")]
    [InlineData("clustering:Discovery:Prefix", "akka.discovery.etcd.prefix")]
    [InlineData("lease:Prefix", "akka.etcd.coordination.prefix")]
    [InlineData("discovery:Prefix", "akka.discovery.etcd.prefix")]
    [InlineData("persistence:Prefix", "akka.persistence.journal.etcd.prefix")]
    [InlineData("journal:Prefix", "akka.persistence.journal.etcd.prefix")]
    [InlineData("snapshots:Prefix", "akka.persistence.snapshot-store.etcd.prefix")]
    public void Bound_akka_option_reaches_the_actor_system(string option, string key)
    {
        Set($"{option}=/bound/");
        using var services = AddAkkaWithBoundOptions().BuildServiceProvider();

        var config = services.GetRequiredService<AkkaConfigurationBuilder>().Configuration.Value;

        Assert.Equal("/bound/", config.GetString(key));
    }

    [Theory]
    [InlineData("clustering:Lease:RetryInterval=0", "EtcdLeaseOptions.RetryInterval")]
    [InlineData("discovery:TimeToLive=10", "EtcdDiscoveryOptions.TimeToLive")]
    public async Task Invalid_bound_akka_option_fails_the_start(string setting, string expected)
    {
        Set(setting);
        AddAkkaWithBoundOptions();

        Assert.Matches(expected, (await Assert.ThrowsAsync<ConfigurationException>(() => _builder.RunAsync())).Message);
    }

    [Fact]
    public async Task Busy_peer_port_is_named_without_akka_terms()
    {
        using var log = new RecordedLog();
        using var other = new TcpListener(IPAddress.Loopback, new Uri(_down).Port);
        other.Start();
        _builder.Services.AddSingleton<ILoggerFactory>(log)
            .AddEtcd(etcd => (etcd.DataDirectory, etcd.InitialCluster) = (_data.Path, $"default={_down}"));

        var failure = await Assert.ThrowsAsync<SocketException>(() => _builder.RunAsync());

        Assert.Matches($"^cannot listen for peers on {other.LocalEndpoint}", failure.Message);
        Assert.All(
            log.Lines.Where(static line => line.Level > LogLevel.Debug),
            line => Assert.DoesNotMatch(AkkaTerms, line.Text.Replace(_data.Path, "", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Akka_client_that_ignores_the_configured_store_starts_with_a_warning()
    {
        using var log = new RecordedLog();
        _builder.Services.AddSingleton<ILoggerFactory>(log)
            .Configure<EtcdOptions>(etcd => etcd.DataDirectory = _data.Path)
            .AddAkka("shop", akka => akka.WithEtcd(etcd => etcd.Endpoints = _down)
                .ConfigureLoggers(static loggers => loggers.ClearLoggers().AddLoggerFactory()));

        await _builder.RunAsync(
            _ => TestHosts.UntilAsync("the warning", () => log.Has(LogLevel.Warning, "IOptions<EtcdOptions>")));
    }

    [Fact]
    public Task Akka_client_takes_the_configured_options()
    {
        Set($"Etcd:Endpoints={_down}");
        var builder = _builder;

        builder.Services.Configure<EtcdOptions>(
            builder.Configuration.GetSection("Etcd"), binder => binder.ErrorOnUnknownConfiguration = true);
        builder.Services.AddAkka("shop", (akka, services) =>
            akka.WithEtcd(services.GetRequiredService<IOptions<EtcdOptions>>().Value));

        _builder.Services.AddHealthChecks();
        return _builder.RunAsync(static async services => Assert.Equal("etcd Unhealthy", await HealthAsync(services)));
    }

    [Theory]
    [InlineData("registration")]
    [InlineData("election")]
    [InlineData("lock")]
    public async Task Time_to_live_that_is_read_as_days_fails_the_start(string kind)
    {
        Set("Timing:TimeToLive=10");
        var (services, timing) = (_builder.Services, _builder.Configuration.GetSection("Timing"));
        services.AddSingleton<IEtcd>(new Fake());
        _ = kind switch
        {
            "registration" => services.AddEtcdServiceRegistration("cart", timing.Bind),
            "election" => services.AddEtcdLeaderService<Job>("job", timing.Bind),
            _ => services.AddEtcdDistributedLocks(timing.Bind),
        };

        var refusal = await Assert.ThrowsAsync<OptionsValidationException>(() => _builder.RunAsync());

        Assert.Contains("00:00:10", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Second_instance_on_one_directory_fails_the_start()
    {
        await using var first = Application.Start(_data);
        await first.Etcd.PutAsync("a", "1");
        _builder.Services.AddEtcd(etcd => etcd.DataDirectory = Path.Combine(_data.Path, "etcd"));

        var refusal = await Assert.ThrowsAsync<ConfigurationException>(() => _builder.RunAsync());

        Assert.Contains("another instance is using", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public Task Second_lock_provider_does_not_inherit_the_prefix_of_the_first()
    {
        _builder.Services.AddEtcd(etcd => etcd.DataDirectory = _data.Path)
            .AddEtcdDistributedLocks(static locks => locks.Prefix = "first/").AddEtcdDistributedLocks();
        return _builder.RunAsync(static async services =>
        {
            await using var held = await services.GetRequiredService<IDistributedLockProvider>().AcquireLockAsync("a");
            Assert.Single(await services.GetRequiredService<IEtcd>().GetPrefixAsync("locks/"));
        });
    }

    [Fact]
    public async Task Lines_that_are_queued_at_the_stop_reach_the_log_of_the_application()
    {
        using var log = new RecordedLog();
        _builder.Services.AddSingleton<ILoggerFactory>(log).AddEtcd(etcd => etcd.DataDirectory = _data.Path);
        await _builder.RunAsync(static async services =>
        {
            var system = ((EtcdService)services.GetRequiredService<IPlainStore>()).System;
            var logger = await system.ActorSelection("/system/log*StoreLogActor").ResolveOne(Application.WaitTimeout);
            ((Akka.Actor.IInternalActorRef)logger).Suspend();
            system.EventStream.Publish(new Akka.Event.Warning("etcd", typeof(Etcd), "last words"));
        });

        Assert.True(log.Has(LogLevel.Warning, "last words"));
    }

    private static async Task<string> HealthAsync(IServiceProvider services)
    {
        var report = await services.GetRequiredService<HealthCheckService>().CheckHealthAsync();
        Assert.All(report.Entries.Values, static entry => Assert.DoesNotMatch(AkkaTerms, entry.Description));
        return string.Join(", ", report.Entries.Select(static check =>
            $"{check.Key} {check.Value.Status} {string.Concat(check.Value.Tags.Except(["akka"]))}".Trim()));
    }

    private IServiceCollection AddAkkaWithBoundOptions()
    {
        return _builder.Services
            .Configure<EtcdClusteringOptions>(_builder.Configuration.GetSection("clustering"))
            .Configure<EtcdLeaseOptions>(_builder.Configuration.GetSection("lease"))
            .Configure<EtcdDiscoveryOptions>(_builder.Configuration.GetSection("discovery"))
            .Configure<EtcdPersistenceOptions>(_builder.Configuration.GetSection("persistence"))
            .Configure<EtcdJournalOptions>(_builder.Configuration.GetSection("journal"))
            .Configure<EtcdSnapshotOptions>(_builder.Configuration.GetSection("snapshots"))
            .AddAkka("shop", static (akka, root) => akka
                .WithEtcdClustering(Of<EtcdClusteringOptions>(root))
                .WithEtcdLease(Of<EtcdLeaseOptions>(root))
                .WithEtcdDiscovery(Of<EtcdDiscoveryOptions>(root))
                .WithEtcdPersistence(Of<EtcdJournalOptions>(root), Of<EtcdSnapshotOptions>(root))
                .WithEtcdPersistence(Of<EtcdPersistenceOptions>(root)));

        static T Of<T>(IServiceProvider root)
            where T : class
            => root.GetRequiredService<IOptions<T>>().Value;
    }

    private void Set(string settings, string section = "") => _builder.Configuration.AddInMemoryCollection(
        settings.Split().Select(static setting => setting.Split('=', 2))
            .Select(parts => new KeyValuePair<string, string?>(section + parts[0], parts[1])));

    public sealed class Shop
    {
        public string? Currency { get; set; }
    }

    private sealed class Till(IOptions<Shop> shop) : BackgroundService
    {
        public string? Currency { get; } = shop.Value.Currency;

        protected override Task ExecuteAsync(CancellationToken stoppingToken) => Task.CompletedTask;
    }

    private sealed class Job : IEtcdLeaderWorker
    {
        public Task RunAsync(IEtcdHeldKey term, CancellationToken cancellationToken) => Task.CompletedTask;
    }

    private sealed class BlockedContext : SynchronizationContext
    {
        public override void Post(SendOrPostCallback d, object? state)
        {
            // A UI thread that waits for the start runs no callbacks.
        }
    }

    private sealed class Fake() : DelegatingEtcd(null!);
}
