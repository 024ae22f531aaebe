using ActorEtcd.Client;
using ActorEtcd.Host.Api.Injection;
using ActorEtcd.Host.Config;
using ActorEtcd.Host.Member.Api;
using ActorEtcd.Host.Member.Hosting.Injection;
using ActorEtcd.Persistence.Embedding;
using ActorEtcd.Specs.Host.Member.Embedding;
using ActorEtcd.Specs.Support;
using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Hosting;

/// <summary>Applications that get the store from <c>services.AddEtcd(options)</c>.</summary>
public sealed class PlainApplicationSpec : IDisposable
{
    private readonly TempDir _data = new();

    public void Dispose() => _data.Dispose();

    [Fact]
    public async Task Store_outlives_hosted_services_and_supplies_configuration_health_and_logs()
    {
        var first = TestHosts.NewBuilder();
        first.Services.AddHostedService<LastWriter>().AddEtcd(etcd => etcd.DataDirectory = _data.Path);
        await first.RunAsync();

        using var log = new RecordedLog();
        var second = TestHosts.NewBuilder();
        second.Configuration.AddEtcd("config/");
        second.Services.AddSingleton<ILoggerFactory>(log).AddEtcd().AddEtcd(etcd => etcd.DataDirectory = _data.Path).AddEtcd(static _ => { }).AddHealthChecks();
        await second.RunAsync(async services =>
        {
            Assert.Equal("words", services.GetRequiredService<IConfiguration>()["last"]);
            Assert.Equal(HealthStatus.Healthy, (await services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries["etcd"].Status);
            Assert.Null(services.GetService<ActorSystem>());
            await TestHosts.UntilAsync("the node's log", () => log.Has(LogLevel.Information, "published"));
        });
    }

    [Fact]
    public async Task Member_and_client_without_a_host_run_until_their_providers_are_disposed()
    {
        var (cluster, url) = ($"default=http://127.0.0.1:{FreePorts.Next()}", $"http://127.0.0.1:{FreePorts.Next()}");
        var services = new ServiceCollection().AddEtcd(etcd => (etcd.DataDirectory, etcd.InitialCluster, etcd.ClientUrls) = (_data.Path, cluster, url));
        using (var first = services.BuildServiceProvider())
        {
            await first.GetRequiredService<IEtcd>().PutAsync("a", "1");
        }

        await using var member = services.BuildServiceProvider();
        await member.GetRequiredService<Etcd>().Node.WaitAsync(Application.WaitTimeout);
        await using var client = new ServiceCollection().AddEtcd(etcd => etcd.Endpoints = url).BuildServiceProvider();
        Assert.Equal("1", await client.GetRequiredService<IEtcd>().GetAsync("a"));
    }

    [Theory]
    [InlineData(false, "DataDirectory")]
    [InlineData(true, "ElectionTimeout")]
    public async Task Invalid_option_fails_the_start_by_its_name(bool hasDirectory, string named)
    {
        var builder = TestHosts.NewBuilder();
        builder.Services.AddEtcd(etcd => (etcd.DataDirectory, etcd.ElectionTimeout) = (hasDirectory ? _data.Path : string.Empty, TimeSpan.FromMilliseconds(1)));

        var refusal = await Record.ExceptionAsync(() => builder.RunAsync());

        Assert.IsType(hasDirectory ? typeof(ConfigurationException) : typeof(ConfigException), refusal);
        Assert.Contains(named, refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Setting_by_name_reaches_the_node()
    {
        await using var services = new ServiceCollection().AddEtcd(etcd =>
        {
            etcd.DataDirectory = _data.Path;
            etcd.Settings["Store.Segment-Bytes"] = "8MiB";
            etcd.Settings["akka.remote.etcd.handshakes-max"] = "8";
        }).BuildServiceProvider();

        Assert.Equal(8 << 20, (await services.GetRequiredService<Etcd>().Node).Settings.Store.SegmentCapacity);
        var node = EmbeddedMember.Get(((EtcdService)services.GetRequiredService<IPlainStore>()).System).System;
        Assert.Equal(8, node.Settings.Config.GetInt("akka.remote.etcd.handshakes-max"));
    }

    [Theory]
    [InlineData("store.segment-size", "unknown")]
    [InlineData("store", "unknown")]
    [InlineData("name.x = 1", "unknown")]
    [InlineData("name", "another option")]
    public void Setting_by_a_wrong_name_is_refused(string name, string reason)
    {
        var options = new EtcdOptions { Name = "a", Settings = { [name] = "1" } };

        Assert.Matches(reason, Assert.Throws<ConfigurationException>(options.ToHocon).Message);
    }

    [Fact]
    public async Task Failed_node_is_noticed_and_restarted_through_the_interface()
    {
        await using var application = Application.Start(_data);
        IEtcd etcd = application.Etcd;
        await etcd.PutAsync("a", "1");
        var failure = etcd.WaitForNodeFailureAsync();

        application.Break();
        await failure.WaitAsync(Application.WaitTimeout);
        Assert.Equal(etcd.Health.Reason, await etcd.WaitForNodeFailureAsync());
        await etcd.RestartAsync();

        Assert.Equal("1", await etcd.GetAsync("a"));
        var next = etcd.WaitForNodeFailureAsync();
        await application.DisposeAsync();
        await Assert.ThrowsAsync<EtcdException>(() => next.WaitAsync(Application.WaitTimeout));
    }

    [Fact]
    public Task Actor_system_of_the_application_runs_beside_the_store()
    {
        var builder = TestHosts.NewBuilder();
        builder.Services.AddAkka("shop", static akka => akka.AddHocon("akka.loglevel = OFF", HoconAddMode.Prepend)).AddEtcd(etcd => etcd.DataDirectory = _data.Path);
        return builder.RunAsync(static services =>
        {
            Assert.Equal("shop", services.GetRequiredService<ActorSystem>().Name);
            return services.GetRequiredService<IEtcd>().PutAsync("a", "1");
        });
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task Second_store_from_WithEtcd_is_refused_before_either_starts(bool hasHealthChecks, bool mapsHealthChecks)
    {
        var builder = TestHosts.WithNode(_data);
        builder.Services.AddEtcd(etcd => etcd.DataDirectory = _data.Path);
        if (hasHealthChecks)
        {
            builder.Services.AddHealthChecks();
        }

        using var host = builder.Build();
        var refusal = await Assert.ThrowsAsync<ConfigurationException>(
            () => mapsHealthChecks ? Task.FromResult(host.Services.GetRequiredService<HealthCheckService>()) : host.StartAsync());

        Assert.Contains("two stores", refusal.Message, StringComparison.Ordinal);
        Assert.Empty(Directory.GetFileSystemEntries(_data.Path));
    }

    private sealed class LastWriter(IEtcd etcd) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => etcd.PutAsync("config/first", "words", cancellationToken: cancellationToken);

        public Task StopAsync(CancellationToken cancellationToken) => etcd.PutAsync("config/last", "words", cancellationToken: cancellationToken);
    }
}
