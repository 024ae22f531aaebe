using System.Threading.Channels;
using ActorEtcd.Client;
using ActorEtcd.Specs.Host.Member.Embedding;
using ActorEtcd.Specs.Support;
using Akka.Configuration;
using Akka.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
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
            await etcd.PutAsync("config/Limits/Low", "3");
            await etcd.DeleteAsync("config/Limits/Low");

            Assert.Equal((3, 4), await changes.Reader.ReadAsync());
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
        _store.Change(Put("c/Low", "2", 4));

        await TestHosts.UntilAsync("the corrected value", () => Volatile.Read(ref low) == 2);
        Assert.True(_log.Has(LogLevel.Error, "revision 3"));
    }

    [Fact]
    public void Required_source_without_a_response_fails_and_names_its_settings()
    {
        var failure = Assert.Throws<ConfigurationException>(() => Add(static source => source.LoadTimeout = TimeSpan.Zero));

        Assert.Matches("below \"c/\".*LoadTimeout.*no leader.*Optional", failure.Message);
    }

    [Fact]
    public void Required_source_whose_cluster_is_down_names_the_endpoints()
    {
        var url = $"http://127.0.0.1:{FreePorts.Next()}";

        var failure = Assert.Throws<ConfigurationException>(() => Add(source => (source.Store, source.Endpoints, source.LoadTimeout) = (null, url, TimeSpan.Zero)));

        Assert.Contains($"Endpoints {url}", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Required_source_that_is_refused_fails_with_the_reason()
    {
        _store.Updates.Writer.Complete(new EtcdException(EtcdError.PermissionDenied));

        Assert.Contains("PermissionDenied", Assert.Throws<ConfigurationException>(() => Add()).Message, StringComparison.Ordinal);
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

        Assert.Contains("LoadTimeout", (await Assert.ThrowsAsync<ConfigurationException>(() => builder.RunAsync())).Message, StringComparison.Ordinal);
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
        Refused("akka.etcd.endpoints", static source => (source.Store, source.Endpoints) = (null, $"ftp://127.0.0.1:{FreePorts.Next()}"));

        void Refused(string name, Action<EtcdConfigurationSource> configure)
            => Assert.Contains(name, Assert.Throws<ConfigurationException>(() => Add(configure)).Message, StringComparison.Ordinal);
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

        public override EtcdHealth Health => new(IsHealthy: false, "no leader");

        public void List(params EtcdEvent[] events) => Updates.Writer.TryWrite(new EtcdUpdate(0, IsListing: true, [.. events]));

        public void Change(params EtcdEvent[] events) => Updates.Writer.TryWrite(new EtcdUpdate(events[0].Revision, IsListing: false, [.. events]));

        public override IAsyncEnumerable<EtcdUpdate> ListAndWatchAsync(EtcdRange range, CancellationToken cancellationToken = default)
            => Updates.Reader.ReadAllAsync(Watching = cancellationToken);
    }
}
