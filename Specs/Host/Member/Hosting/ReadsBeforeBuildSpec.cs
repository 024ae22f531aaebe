using ActorEtcd.Client;
using ActorEtcd.Host.Config;
using ActorEtcd.Specs.Host.Member.Embedding;
using ActorEtcd.Specs.Host.ServiceDiscovery;
using ActorEtcd.Specs.Support;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Hosting;

/// <summary>An application reads its configuration before a source that needs the host's store has loaded.</summary>
public sealed class ReadsBeforeBuildSpec(ReadsBeforeBuildSpec.Store store) : IClassFixture<ReadsBeforeBuildSpec.Store>
{
    [Theory]
    [InlineData("a changed key", "ConnectionStrings:orders")]
    [InlineData("a new key", "Shop:Tax")]
    [InlineData("a dictionary", "Shop:Tax")]
    [InlineData("the names in a section", "Shop:Tax")]
    [InlineData("the names in a required section", "Shop:Tax")]
    [InlineData("a missing section", "Logging:LogLevel:Default")]
    [InlineData("a changed key, and then changes the sources", "ConnectionStrings:orders")]
    [InlineData("a changed key, and then overrides it", null)]
    [InlineData("an equal key", null)]
    [InlineData("a key that the store lacks", null)]
    [InlineData("whether a section exists", null)]
    [InlineData("nothing", null)]
    public async Task Start_fails_and_names_the_setting_if_the_store_changes_what_was_read(string read, string? named)
    {
        var builder = WebHosts.NewBuilder();
        var settings = builder.Configuration;
        settings.AddInMemoryCollection([new("ConnectionStrings:orders", "development"), new("Shop:Currency", "EUR")]);
        builder.AddEtcdConfiguration("config/").Services.AddSingleton<IEtcd>(store.Etcd);
        builder.Logging.AddConfiguration(settings.GetSection("Logging"));
        _ = read switch
        {
            "a new key" => (object?)settings["shop:tax"],
            "a dictionary" => settings.GetSection("Shop").Get<Dictionary<string, string>>(),
            "the names in a section" => settings.GetSection("Shop").GetChildren().Count(),
            "the names in a required section" => settings.GetRequiredSection("Shop").GetChildren().Count(),
            "a missing section" => settings.GetSection("Logging").Exists(),
            "an equal key" => settings["Shop:Currency"],
            "a key that the store lacks" => settings["Shop:Name"],
            "whether a section exists" => settings.GetRequiredSection("Shop"),
            "nothing" => null,
            _ => settings.GetConnectionString("orders"),
        };
        if (read.EndsWith("sources", StringComparison.Ordinal))
        {
            settings.SetBasePath(AppContext.BaseDirectory);
        }
        else if (read.EndsWith("overrides it", StringComparison.Ordinal))
        {
            settings.AddInMemoryCollection([new("ConnectionStrings:orders", "test")]);
        }

        await using var app = builder.Build();
        var failure = await Record.ExceptionAsync(() => app.StartAsync());

        if (named is null)
        {
            Assert.Null(failure);
            await app.StopAsync();
            return;
        }

        var message = Assert.IsType<ConfigException>(failure).Message;
        Assert.Contains($"values: \"{named}\". ", message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("a changed key", "ConnectionStrings:orders")]
    [InlineData("a snapshot of options", "Shop:Tax")]
    [InlineData("monitored options", null)]
    [InlineData("options", null)]
    [InlineData("a key that the store lacks", null)]
    public async Task Start_fails_if_a_reader_after_build_misses_a_setting_and_its_reload(string read, string? named)
    {
        var builder = WebHosts.NewBuilder();
        builder.AddEtcdConfiguration("config/").Services.AddSingleton<IEtcd>(store.Etcd);
        builder.Services.Configure<Shop>(builder.Configuration.GetSection("Shop"));
        await using var app = builder.Build();
        using var scope = app.Services.CreateScope();
        _ = read switch
        {
            "a changed key" => (object?)app.Configuration.GetConnectionString("orders"),
            "a snapshot of options" => scope.ServiceProvider.GetRequiredService<IOptionsSnapshot<Shop>>().Value,
            "monitored options" => app.Services.GetRequiredService<IOptionsMonitor<Shop>>().CurrentValue,
            "options" => app.Services.GetRequiredService<IOptions<Shop>>().Value,
            _ => app.Configuration["Shop:Name"],
        };

        var failure = await Record.ExceptionAsync(() => app.StartAsync());

        Assert.Equal(named is null, failure is null);
        Assert.Contains(named ?? "", failure?.Message ?? "", StringComparison.Ordinal);
        await app.StopAsync();
    }

    [Fact]
    public async Task Source_that_was_added_to_the_configuration_alone_fails_the_start_too()
    {
        using var data = new TempDir();
        var builder = TestHosts.NewBuilder();
        builder.Services.AddSingleton<IEtcd>(store.Etcd).AddEtcd(etcd => etcd.DataDirectory = data.Path);
        builder.Configuration.AddEtcd("config/");
        Assert.Null(builder.Configuration["Shop:Tax"]);

        var refusal = await Assert.ThrowsAsync<ConfigException>(() => builder.RunAsync());

        Assert.Contains("\"Shop:Tax\"", refusal.Message, StringComparison.Ordinal);
    }

    public sealed class Shop
    {
        public int Tax { get; set; }
    }

    public sealed class Store : IAsyncLifetime, IDisposable
    {
        private readonly TempDir _data = new();
        private readonly Application _application;

        public Store() => _application = Application.Start(_data);

        public Etcd Etcd => _application.Etcd;

        public Task InitializeAsync() => Etcd.Transaction()
            .ThenPut("config/ConnectionStrings/orders", "production")
            .ThenPut("config/Shop/Currency", "EUR")
            .ThenPut("config/Shop/Tax", "7")
            .ThenPut("config/Logging/LogLevel/Default", "Error")
            .CommitAsync();

        public async Task DisposeAsync() => await _application.DisposeAsync();

        public void Dispose() => _data.Dispose();
    }
}
