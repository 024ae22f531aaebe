using System.Runtime.CompilerServices;
using System.Threading.Channels;
using ActorEtcd.Client;
using ActorEtcd.Host.Api.Workers;
using ActorEtcd.Host.ServiceDiscovery;
using ActorEtcd.Specs.Host.Member.Embedding;
using ActorEtcd.Specs.Host.Member.Hosting;
using ActorEtcd.Specs.Support;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.ServiceDiscovery;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace ActorEtcd.Specs.Host.ServiceDiscovery;

/// <summary>The provider under the real resolver, over a scripted watch. No address is contacted.</summary>
public sealed class EndpointProviderSpec : IAsyncLifetime, IDisposable
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    private readonly ScriptedEtcd _etcd = new();
    private readonly FakeTimeProvider _time = new();
    private readonly RecordedLog _log = new();
    private readonly ServiceCollection _services = [];
    private ServiceProvider? _provider;
    private volatile int[] _closedPorts = [];

    private ServiceEndpointResolver Resolver => (_provider ??= _services
        .AddSingleton<IEtcd>(_etcd).AddSingleton(new HostContext { Time = _time }).AddSingleton<ILoggerFactory>(_log)
        .AddSingleton(new ListenerProbe(address => Task.FromResult(!_closedPorts.Contains(address.Port))))
        .AddEtcdServiceDiscovery().BuildServiceProvider()).GetRequiredService<ServiceEndpointResolver>();

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _provider!.DisposeAsync().AsTask();

    public void Dispose() => _log.Dispose();

    [Theory]
    [InlineData("http://cart", "http://a:1/")]
    [InlineData("https+http://cart", "https://a:2/")]
    [InlineData("http+https://CART", "http://a:1/")]
    [InlineData("cart", "http://a:1/ https://a:2/")]
    [InlineData("https+http://_admin.cart", "http://a:3/")]
    [InlineData("https://_admin.cart", "")]
    [InlineData("http://_other.cart", "")]
    [InlineData("http://car", "")]
    [InlineData("https+http://go", "https://[::1]:80/ https://b:4/")]
    public async Task Query_selects_by_service_endpoint_name_and_scheme_order(string query, string expected)
    {
        await ListAsync(
            Put("cart/http/a:1", "a:1"), Put("cart/https/a:2", "a:2"), Put("_admin.cart/http/a:3", "a:3"),
            Put("Go/any name", "[::1]:80"), Raw("go/x/y/z", """{"addr":"b:4","Metadata":{"weight":1}}"""));

        Assert.Equal(expected, await FoundAsync(query));
    }

    [Fact]
    public async Task Scheme_that_is_not_allowed_is_not_found()
    {
        _services.Configure<ServiceDiscoveryOptions>(
            static options => (options.AllowAllSchemes, options.AllowedSchemes) = (false, ["https"]));
        await ListAsync(Put("cart/http/a:1", "a:1"), Put("cart/go", "b:2"));

        Assert.Equal("", await FoundAsync());
        Assert.Equal("https://b:2/", await FoundAsync("http+https://cart"));
    }

    [Fact]
    public async Task Invalid_entries_are_skipped_with_a_warning()
    {
        string[] values = ["", "a:1", "[]", "null", "{}", """{"Addr":1}""", """{"Addr":"\ud800"}"""];
        string[] addresses = ["", "a", ":80", "0.0.0.0:80", "[::]:80", "a:99999", "a b:1", "unix:///a", "u@a:1"];
        EtcdEvent[] invalid =
        [
            .. values.Select(static (value, index) => Raw($"cart/value{index}", value)),
            .. addresses.Select(static (address, index) => Put($"cart/address{index}", address)),
        ];

        await ListAsync([.. invalid, Raw("", ""), Put("cart/good", "a:1")]);

        Assert.Equal("http://a:1/", await FoundAsync());
        Assert.Equal(invalid.Length, _log.Lines.Count(static line => line.Level == LogLevel.Warning));
    }

    [Fact]
    public async Task Configuration_comes_first_and_the_pass_through_last()
    {
        var settings = new ConfigurationBuilder().AddInMemoryCollection([new("Services:pinned:http", "http://c:9")]);
        _services.AddSingleton<IConfiguration>(settings.Build()).AddServiceDiscovery();
        await ListAsync(Put("cart/1", "a:1"), Put("pinned/1", "a:2"));

        Assert.Equal("http://a:1/", await FoundAsync());
        Assert.Equal("http://c:9/", await FoundAsync("http://pinned"));
        Assert.Contains("other.test", await FoundAsync("http://other.test"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Token_of_an_empty_result_signals_its_service_after_the_provider_was_disposed()
    {
        await ListAsync();
        var token = (await ResolveAsync()).ChangeToken;
        await Resolver.DisposeAsync();

        await ChangeAsync(Put("other/1", "a:1"));
        Assert.False(token.HasChanged);
        await ChangeAsync(Put("cart/1", "a:1"));
        Assert.True(token.HasChanged);
    }

    [Fact]
    public async Task Change_during_a_refresh_is_not_missed()
    {
        await ListAsync();
        for (var port = 1000; port < 1200; port++)
        {
            await Task.WhenAll(ResolveAsync(), ChangeAsync(Put("cart/1", $"a:{port}")));
            var result = await ResolveAsync();
            Assert.True(result.ChangeToken.HasChanged || $"{result.Endpoints.Single()}" == $"http://a:{port}/");
        }
    }

    [Fact]
    public async Task Token_without_a_change_still_releases_its_callbacks_and_names_share_one_watch()
    {
        await ListAsync(Put("cart/1", "a:1"));
        ServiceEndpointSource[] results = [await ResolveAsync(), await ResolveAsync("http://unknown")];

        _time.Advance(Minute);

        Assert.All(results, static result => Assert.True(result.ChangeToken.HasChanged));
        Assert.Equal(1, _etcd.Watches);
    }

    [Fact]
    public async Task Last_instance_is_kept_until_it_had_time_to_register_again()
    {
        await ListAsync(Put("cart/1", "a:1"), Put("cart/2", "a:2"));
        await ChangeAsync(Raw("cart/1", "") with { IsDelete = true });
        Assert.Equal("http://a:2/", await FoundAsync());
        await ChangeAsync(Raw("cart/2", "") with { IsDelete = true });

        _etcd.IsHealthy = false;
        _time.Advance(5 * Minute);
        _etcd.IsHealthy = true;
        _time.Advance(Minute);
        Assert.Equal("http://a:2/", await FoundAsync());

        _time.Advance(Minute);
        Assert.Equal("", await FoundAsync());
    }

    [Fact]
    public async Task Last_address_is_dropped_for_good_once_another_service_has_it()
    {
        await ListAsync(Put("cart/1", "a:1"));
        await ChangeAsync(Raw("cart/1", "") with { IsDelete = true });
        Assert.Equal("http://a:1/", await FoundAsync());

        await ChangeAsync(Put("payments/1", "a:1"));
        Assert.Equal("", await FoundAsync());
        await ChangeAsync(Raw("payments/1", "") with { IsDelete = true });
        Assert.Equal("", await FoundAsync());
    }

    [Theory]
    [InlineData("crashed", "successor", "")]
    [InlineData("same", "same", "http://a:1/")]
    [InlineData("ours", null, "http://a:1/")]
    [InlineData(null, null, "http://a:1/")]
    public async Task Registered_address_yields_only_to_a_later_owner(string? first, string? second, string expected)
    {
        await ListAsync(Owned("basket", second, revision: 3), Owned("cart", first, revision: 2));

        Assert.Equal(expected, await FoundAsync());
        Assert.Equal("http://a:1/", await FoundAsync("http://basket"));
    }

    [Fact]
    public async Task Crashed_instance_stays_hidden_after_its_successor_has_withdrawn()
    {
        await ListAsync(Owned("cart", "crashed", revision: 2), Owned("basket", "successor", revision: 3));

        await ChangeAsync(Raw("basket/1", "") with { IsDelete = true });
        Assert.Equal("", await FoundAsync());
        _time.Advance(Minute);
        await ChangeAsync(Raw("cart/1", "") with { IsDelete = true });
        Assert.Equal("http://a:1/", await FoundAsync("http://basket"));
        _time.Advance(Minute);
        await ChangeAsync(Put("other/1", "b:1"));
        Assert.Equal("", await FoundAsync());
    }

    [Theory]
    [InlineData(true, "cart", "basket")]
    [InlineData(false, "cart", "basket")]
    [InlineData(false, "basket", "cart")]
    public async Task Services_that_share_an_address_keep_it_through_an_outage(bool isListed, string first, string last)
    {
        await (isListed ? ListAsync(Put("cart/1", "a:1"), Put("basket/1", "a:1")) : ListAsync(Put("cart/1", "a:1")));
        await ChangeAsync(Put("basket/1", "a:1"));
        _time.Advance(isListed ? TimeSpan.Zero : 2 * Minute);

        foreach (var change in new[] { Deleted($"{first}/1"), Deleted($"{last}/1"), Put($"{last}/2", "a:1") })
        {
            await ChangeAsync(change);
            Assert.Equal(("http://a:1/", "http://a:1/"), (await FoundAsync(), await FoundAsync("http://basket")));
        }
    }

    [Fact]
    public async Task Instance_that_expires_soon_after_another_service_has_come_is_no_fallback()
    {
        await ListAsync(Put("cart/1", "a:1"));
        await ChangeAsync(Put("basket/1", "a:1"));
        await ChangeAsync(Deleted("basket/1"));
        _time.Advance(Minute);

        await ChangeAsync(Deleted("cart/1"));

        Assert.Equal("", await FoundAsync());
        _time.Advance(Minute);
        await ChangeAsync(Put("other/1", "b:1"));
        Assert.Equal("", await FoundAsync());
    }

    [Fact]
    public async Task Service_that_takes_its_address_back_is_a_successor_again()
    {
        await ListAsync(Put("basket/1", "a:1"));
        await ListAsync(Put("cart/1", "a:1"));
        await ListAsync(Put("basket/1", "a:1"));

        Assert.Equal("", await FoundAsync());
    }

    [Fact]
    public async Task Successor_with_a_lower_revision_after_a_restore_is_found()
    {
        await ListAsync(Owned("basket", "stopped", revision: 9));
        await ListAsync(Owned("cart", "successor", revision: 2));

        Assert.Equal("http://a:1/", await FoundAsync());
    }

    [Fact]
    public async Task Instance_that_stops_during_an_outage_is_left_out_until_it_listens_again()
    {
        await ListAsync(Put("cart/1", "a:1"), Put("cart/2", "a:2"));

        (_etcd.IsHealthy, _closedPorts) = (false, [1]);
        await UntilFoundAsync("http://a:2/");
        _closedPorts = [1, 2];
        await UntilFoundAsync("http://a:1/ http://a:2/");
        (_etcd.IsHealthy, _closedPorts) = (true, [2]);
        await UntilFoundAsync("http://a:1/");
        _closedPorts = [];
        await UntilFoundAsync("http://a:1/ http://a:2/");

        Task UntilFoundAsync(string expected) => Poll.UntilAsync(expected, Application.WaitTimeout, async () =>
        {
            _time.Advance(TimeSpan.FromSeconds(2));
            return await FoundAsync() == expected;
        });
    }

    [Fact]
    public async Task Failed_watch_keeps_the_list_until_the_next_listing_replaces_it()
    {
        await ListAsync(Put("cart/1", "a:1"), Put("cart/2", "a:2"));

        _ = _etcd.SendAsync(update: null);
        await TestHosts.UntilAsync("the next watch", () =>
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            return _etcd.Watches == 2;
        });

        Assert.True(_log.Has(LogLevel.Warning, new EtcdException(EtcdError.PermissionDenied).Message));
        Assert.Equal("http://a:1/ http://a:2/", await FoundAsync());
        await ListAsync(Put("cart/2", "a:2"));
        Assert.Equal("http://a:2/", await FoundAsync());
    }

    [Fact]
    public async Task Store_that_is_down_at_the_start_delays_only_the_first_queries()
    {
        var first = FoundAsync();

        _time.Advance(TimeSpan.FromSeconds(10));

        Assert.Equal("", await first);
        Assert.Equal("", await FoundAsync("http://other"));
        await ListAsync(Put("cart/1", "a:1"));
        Assert.Equal("http://a:1/", await FoundAsync());
    }

    private static EtcdEvent Owned(string name, string? owner, long revision)
    {
        var value = new EndpointRecord("http", "a", 1) { Owner = owner }.ToJson();
        return new(IsDelete: false, new EtcdEntry($"services/{name}/1", value, revision, revision, 1, default));
    }

    private static EtcdEvent Put(string key, string address) => Raw(key, $$"""{"Op":0,"Addr":"{{address}}"}""");

    private static EtcdEvent Deleted(string key) => Raw(key, "") with { IsDelete = true };

    private static EtcdEvent Raw(string key, string value)
        => new(IsDelete: false, new EtcdEntry($"services/{key}", value, 1, 1, 1, default));

    private Task ListAsync(params EtcdEvent[] events)
    {
        _ = Resolver;
        return _etcd.SendAsync(new(1, IsListing: true, [.. events])).WaitAsync(Application.WaitTimeout);
    }

    private Task ChangeAsync(EtcdEvent change)
        => _etcd.SendAsync(new(1, IsListing: false, [change])).WaitAsync(Application.WaitTimeout);

    private Task<ServiceEndpointSource> ResolveAsync(string query = "http://cart")
        => Resolver.GetEndpointsAsync(query, default).AsTask().WaitAsync(Application.WaitTimeout);

    private async Task<string> FoundAsync(string query = "http://cart")
    {
        // The resolver may return the result of a refresh that began before the last change.
        var result = await ResolveAsync(query);
        while (result.ChangeToken.HasChanged)
        {
            result = await ResolveAsync(query);
        }

        return string.Join(' ', result.Endpoints.Select(static found => $"{found}").Order(StringComparer.Ordinal));
    }

    private sealed class ScriptedEtcd() : DelegatingEtcd(null!)
    {
        private readonly Channel<(EtcdUpdate?, TaskCompletionSource)> _script
            = Channel.CreateUnbounded<(EtcdUpdate?, TaskCompletionSource)>();

        public int Watches { get; private set; }

        public bool IsHealthy { get; set; } = true;

        public override EtcdHealth Health => new(IsHealthy, "");

        /// <summary>Completes when the update has been applied. Null fails the watch.</summary>
        public Task SendAsync(EtcdUpdate? update)
        {
            var applied = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            _script.Writer.TryWrite((update, applied));
            return applied.Task;
        }

        public override async IAsyncEnumerable<EtcdUpdate> ListAndWatchAsync(
            EtcdRange range, [EnumeratorCancellation] CancellationToken cancellationToken = default)
        {
            Watches++;
            await foreach (var (update, applied) in _script.Reader.ReadAllAsync(cancellationToken))
            {
                yield return update ?? throw new EtcdException(EtcdError.PermissionDenied);
                applied.SetResult();
            }
        }
    }
}
