using System.Threading.Channels;
using ActorEtcd.Client;
using ActorEtcd.Host.Api.Configuration;
using ActorEtcd.Host.Config;
using ActorEtcd.Specs.Host.Member.Embedding;
using ActorEtcd.Specs.Support;
using Akka.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.Primitives;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Hosting;

public sealed class EtcdConfigurationSpec : IDisposable
{
    private readonly ScriptedStore _store = new();
    private readonly RecordedLog _log = new();
    private readonly ConfigurationManager _configuration = new();

    public void Dispose()
    {
        _configuration.Dispose();
        _log.Dispose();
    }

    [Fact]
    public async Task Embedded_node_supplies_the_values_before_actors_start_and_each_transaction_as_one_reload()
    {
        using var data = new TempDir();
        await TestHosts.WithNode(data).RunAsync(static services => services.GetRequiredService<IEtcd>().Transaction()
            .ThenPut("config/Limits/Low", "1").ThenPut("config/Limits/High", "2").ThenPut("configured/Limits/Low", "9").CommitAsync());

        string? seenByActors = null;
        var builder = TestHosts.WithNode(data, akka => akka.WithActors((_, _, resolver) => { seenByActors = resolver.GetService<IConfiguration>()["Limits:Low"]; }));
        builder.Configuration.AddEtcd("config", static source => source.LoadTimeout = Application.WaitTimeout);
        builder.Services.Configure<Limits>(builder.Configuration.GetSection("Limits"));
        await builder.RunAsync(async services =>
        {
            Assert.Equal("1", seenByActors);
            var changes = Channel.CreateUnbounded<(int, int)>();
            using var listener = services.GetRequiredService<IOptionsMonitor<Limits>>().OnChange(limits => changes.Writer.TryWrite((limits.Low, limits.High)));
            var etcd = services.GetRequiredService<IEtcd>();
            await etcd.Transaction().ThenPut("config/Limits/Low", "3").ThenPut("config/Limits/High", "4").CommitAsync();
            Assert.Equal((3, 4), await changes.Reader.ReadAsync());
            await etcd.PutAsync("config/Limits/Low", "3");
            await etcd.DeleteAsync("config/Limits/Low");

            Assert.Equal((0, 4), await changes.Reader.ReadAsync());
        });
    }

    [Fact]
    public async Task Of_keys_with_one_name_the_newest_counts_and_bytes_are_left_out()
    {
        _store.List(Put("c/Name", "old", 2), Put("c/name", "new", 3), Put("c/a/b", "old", 2), Put("c/a:b", "new", 3), Put("c/", "x", 2));
        Add();
        Assert.Equal(("new", "new"), (_configuration["NAME"], _configuration["a:b"]));
        Assert.True(_log.Has(LogLevel.Warning, "\"c/Name\" because a newer key"));

        _store.Change(Put("c/bi\nnary", new byte[] { 0xff }, 4), Put((byte[])[.. "c/"u8, 0xff], "x", 4), Put("c/name", string.Empty, 4) with { IsDelete = true });
        await TestHosts.UntilAsync("the older key", () => _configuration["NAME"] == "old");
        Assert.Equal(["a", "Name"], _configuration.GetChildren().Select(static section => section.Key));
        Assert.True(_log.Has(LogLevel.Warning, "\"c/bi\\nnary\" because its name or value is not UTF-8"));
        Assert.Single(_log.Lines, static line => line.Text.Contains("c/a/b", StringComparison.Ordinal));
    }

    [Fact]
    public async Task New_listing_removes_the_keys_that_it_lacks()
    {
        _store.List(Put("c/a", "1", 2), Put("c/b", "1", 2));
        Add();

        _store.List(Put("c/b", "2", 5));

        await TestHosts.UntilAsync("the reload", () => _configuration["b"] == "2");
        Assert.Null(_configuration["a"]);
    }

    [Fact]
    public async Task Value_that_cannot_be_bound_is_logged_and_reloading_continues()
    {
        _store.List(Put("c/Low", "1", 2));
        Add();
        await using var services = new ServiceCollection().Configure<Limits>(_configuration).BuildServiceProvider();
        var low = 0;
        using var listener = services.GetRequiredService<IOptionsMonitor<Limits>>().OnChange(limits => Volatile.Write(ref low, limits.Low));

        _store.Change(Put("c/Low", "many", 3));
        await TestHosts.UntilAsync("the error", () => _log.Has(LogLevel.Error, "revision 3"));
        _store.Change(Put("c/Low", "2", 4));

        await TestHosts.UntilAsync("the corrected value", () => Volatile.Read(ref low) == 2);
    }

    [Fact]
    public async Task Burst_of_changes_is_merged_into_whole_revisions()
    {
        var (time, reloads) = (new FakeTimeProvider(), 0);
        using var provider = new EtcdConfigurationProvider(new("c/") { Store = _store, LoggerFactory = _log }, time);
        _store.List();
        provider.Load();
        using var listener = ChangeToken.OnChange(provider.GetReloadToken, () => Interlocked.Increment(ref reloads));

        for (var revision = 2; revision <= 2000; revision++)
        {
            _store.Change(Put("c/a", $"{revision}", revision), Put("c/b", $"{revision}", revision));
        }

        await TestHosts.UntilAsync("the burst", () => _store.Updates.Reader.Count == 0);
        await TestHosts.UntilAsync("the last value", () =>
        {
            time.Advance(TimeSpan.FromSeconds(1));
            return provider.TryGet("a", out var a) && a == "2000";
        });
        Assert.True(provider.TryGet("b", out var b) && b == "2000");
        Assert.InRange(reloads, 0, 2);
    }

    [Fact]
    public async Task Json_document_reads_like_a_file_and_outlasts_an_invalid_successor()
    {
        Bytes json = "\uFEFF" + """{"A":{"b":[1.0,{"c":true}],"d":null,"e":{},"f":[]}, /* note */ "g/h":"é",}""";
        using var stream = new MemoryStream(json.ToArray());
        var expected = new ConfigurationBuilder().AddJsonStream(stream).Build().AsEnumerable();
        _store.IsHealthy = true;
        _store.List(Put("c/", json, 2));
        Add(static source => source.IsJsonDocument = true);
        Assert.Equal(expected, _configuration.AsEnumerable());

        _store.Change(Put("c/", "{\n?", 3));
        await TestHosts.UntilAsync("the warning", () => _log.Has(LogLevel.Warning, "revision 3 is invalid: line 2"));
        Assert.Equal(expected, _configuration.AsEnumerable());

        _store.Change(Put("c/", string.Empty, 4) with { IsDelete = true });
        await TestHosts.UntilAsync("the deletion", () => !_configuration.GetChildren().Any());
        Assert.True(_log.Has(LogLevel.Warning, "does not exist"));
    }

    [Theory]
    [InlineData("", "line 1")]
    [InlineData("[1]", "not an object")]
    [InlineData("""{"a":1,"A":2}""", "twice")]
    public void Required_document_that_is_invalid_fails_with_the_reason(string json, string reason)
    {
        _store.List(Put("c/", json, 2));

        var failure = Assert.Throws<ConfigException>(() => Add(static source => source.IsJsonDocument = true));

        Assert.Contains(reason, failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Outage_reaches_the_log_and_the_health_check_and_is_followed_by_a_listing()
    {
        var builder = TestHosts.NewBuilder();
        _store.List();
        builder.AddEtcdConfiguration("c/", source => source.Store = _store);
        builder.Services.AddSingleton<ILoggerFactory>(_log).AddHealthChecks();
        await builder.RunAsync(async services =>
        {
            var (health, first) = (services.GetRequiredService<HealthCheckService>(), _store.Watching);
            await TestHosts.UntilAsync("the warning", () => _log.Has(LogLevel.Warning, "not up to date: no leader"));
            Assert.Equal(HealthStatus.Degraded, (await health.CheckHealthAsync()).Status);

            _store.IsHealthy = true;
            await TestHosts.UntilAsync("the listing", () => _store.Watching != first);
            await TestHosts.UntilAsync("the recovery", () => _log.Has(LogLevel.Information, "up to date again"));
            Assert.Equal(HealthStatus.Healthy, (await health.CheckHealthAsync()).Status);
        });
    }

    [Fact]
    public async Task Host_without_any_store_fails_to_start()
    {
        var builder = TestHosts.NewBuilder();
        builder.AddEtcdConfiguration("c/");

        var failure = await Assert.ThrowsAsync<ConfigException>(() => builder.RunAsync());

        Assert.Contains("no store", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Required_source_without_a_response_fails_and_names_its_settings()
    {
        var failure = Assert.Throws<ConfigException>(() => Add(static source => source.LoadTimeout = TimeSpan.Zero));

        Assert.Matches("below \"c/\".*LoadTimeout.*no leader.*Optional", failure.Message);
    }

    [Fact]
    public void Required_source_whose_cluster_is_down_names_the_endpoints()
    {
        var url = $"http://127.0.0.1:{FreePorts.Next()}";

        var failure = Assert.Throws<ConfigException>(() => Add(source => (source.Store, source.Endpoints, source.LoadTimeout) = (null, url, TimeSpan.Zero)));

        Assert.Contains($"Endpoints {url}", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Required_source_that_is_refused_fails_with_the_reason()
    {
        _store.Updates.Writer.Complete(new EtcdException(EtcdError.PermissionDenied));

        Assert.Contains("PermissionDenied", Assert.Throws<ConfigException>(() => Add()).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Optional_source_without_a_response_gets_its_values_later()
    {
        Add(static source => (source.Optional, source.LoadTimeout) = (true, TimeSpan.Zero));
        Assert.True(_log.Has(LogLevel.Warning, "could not be loaded"));

        _store.List(Put("c/a", "1", 2));

        await TestHosts.UntilAsync("the value", () => _configuration["a"] == "1");
    }

    [Fact]
    public async Task Host_whose_store_does_not_respond_fails_to_start()
    {
        using var data = new TempDir();
        var builder = TestHosts.WithNode(data);
        builder.Services.AddSingleton<IEtcd>(_store);
        builder.Configuration.AddEtcd("c/", static source => source.LoadTimeout = TimeSpan.Zero);

        Assert.Contains("LoadTimeout", (await Assert.ThrowsAsync<ConfigException>(() => builder.RunAsync())).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Disposal_of_the_configuration_ends_the_watch()
    {
        _store.List();
        Add();

        _configuration.Dispose();

        await TestHosts.UntilAsync("the cancellation", () => _store.Watching.IsCancellationRequested);
    }

    [Fact]
    public void Invalid_option_is_named()
    {
        Refused("LoadTimeout", static source => source.LoadTimeout = TimeSpan.FromSeconds(-1));
        Refused("Endpoints is empty", static source => source.Endpoints = " ");
        Refused("Store and Endpoints", static source => source.Endpoints = $"http://127.0.0.1:{FreePorts.Next()}");
        Refused("EtcdConfigurationSource.Endpoints", static source => (source.Store, source.Endpoints) = (null, $"ftp://127.0.0.1:{FreePorts.Next()}"));

        void Refused(string name, Action<EtcdConfigurationSource> configure)
            => Assert.Contains(name, Assert.Throws<ConfigException>(() => Add(configure)).Message, StringComparison.Ordinal);
    }

    private static EtcdEvent Put(Bytes key, Bytes value, long revision) => new(IsDelete: false, new EtcdEntry(key, value, revision, revision, 1, default));

    private void Add(Action<EtcdConfigurationSource>? configure = null) => _configuration.AddEtcd("c/", source =>
    {
        (source.Store, source.LoggerFactory, source.LoadTimeout) = (_store, _log, Application.WaitTimeout);
        configure?.Invoke(source);
    });

    public sealed class Limits
    {
        public int Low { get; set; }

        public int High { get; set; }
    }

    private sealed class ScriptedStore() : DelegatingEtcd(null!)
    {
        public Channel<EtcdUpdate> Updates { get; } = Channel.CreateUnbounded<EtcdUpdate>();

        public CancellationToken Watching { get; private set; }

        public bool IsHealthy { get; set; }

        public override EtcdHealth Health => new(IsHealthy, "no leader");

        public void List(params EtcdEvent[] events) => Updates.Writer.TryWrite(new EtcdUpdate(0, IsListing: true, [.. events]));

        public void Change(params EtcdEvent[] events) => Updates.Writer.TryWrite(new EtcdUpdate(events[0].Revision, IsListing: false, [.. events]));

        public override IAsyncEnumerable<EtcdUpdate> ListAndWatchAsync(EtcdRange range, CancellationToken cancellationToken = default)
            => Updates.Reader.ReadAllAsync(Watching = cancellationToken);
    }
}
