using ActorEtcd.Client;
using ActorEtcd.Host.Member.Api;
using ActorEtcd.Specs.Host.Member.Embedding;
using ActorEtcd.Specs.Support;
using Akka.Actor;
using Akka.Configuration;
using Akka.Coordination;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Api;

/// <summary>The choice between a node and a client, and the client's settings.</summary>
public sealed class RemoteSettingsSpec
{
    [Theory]
    [InlineData("htp://a:2379")]
    [InlineData("http://a:port")]
    [InlineData("http://a:70000")]
    [InlineData("http://a:2379/v3")]
    [InlineData("http://a:2379;http://b:2379")]
    [InlineData("http://a:2379 http://b:2379")]
    [InlineData("http://a:2379,")]
    [InlineData("http://:2379")]
    [InlineData("unix://")]
    [InlineData("http://ann:secret@a:2379")]
    [InlineData("Endpoint=http://a:2379;Password=secret")]
    [InlineData("a:2379,password=secret")]
    [InlineData("http://ann:secret,secret@a:2379")]
    [InlineData("http://a:2379;password:secret,secret")]
    [InlineData("http://a:2379?password=secret")]
    public void Malformed_endpoint_is_refused_by_name(string endpoints)
    {
        var message = RefusalOf(etcd => etcd.Endpoints = endpoints);
        Assert.StartsWith("akka.etcd.endpoints", message, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("http://a:2379, https://b.example:2379/")]
    [InlineData("etcd_1:2379,10.0.0.1:2379,http://[::1]:2379,unix:///run/etcd.sock")]
    public void Well_formed_endpoints_are_accepted(string endpoints)
        => Assert.Equal(endpoints, Configure(etcd => etcd.Endpoints = endpoints).GetString("akka.etcd.endpoints"));

    [Fact]
    public void Client_that_shares_the_settings_of_the_members_gets_no_peer_transport() => Assert.False(Configure(static etcd =>
    {
        etcd.Endpoints = "http://a:2379";
        etcd.InitialCluster = "a=http://a:2380";
    }).HasPath("akka.remote.enabled-transports"));

    [Fact]
    public void Invalid_setting_of_the_client_is_refused_by_name()
    {
        using var directory = new TempDir();
        var junk = Path.Combine(directory.Path, "junk.pem");
        File.WriteAllText(junk, "junk");
        Refused("akka.etcd.remote.ca-file", etcd => etcd.Remote.CaFile = junk + ".missing");
        Refused("ca-file", etcd => etcd.Remote.CaFile = junk);
        Refused("key-file", etcd => etcd.Remote.CertFile = junk);
        Refused("key-file", etcd => etcd.Remote.CertFile = etcd.Remote.KeyFile = junk);
        Refused("not encrypted", etcd => (etcd.Endpoints, etcd.Remote.CaFile) = ("http://a:2379", junk));
        Refused("password", static etcd => etcd.Remote.User = "ann");
        Refused("akka.etcd.remote.request-timeout", static etcd => etcd.Remote.RequestTimeout = TimeSpan.Zero);
        Refused("akka.etcd.remote.connect-timeout", static etcd => etcd.Remote.ConnectTimeout = TimeSpan.FromDays(100));

        static void Refused(string part, Action<EtcdOptions> configure) => Assert.Contains(
            part,
            RefusalOf(etcd =>
            {
                etcd.Endpoints = "https://a:2379";
                configure(etcd);
            }),
            StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("null", "null")]
    [InlineData(" a \"b\" ", " a \"b\" ")]
    [InlineData("from a file\r\n", "from a file")]
    public void Password_of_the_options_is_taken_as_it_is_apart_from_a_line_end(string given, string sent)
    {
        var config = Configure(etcd => (etcd.Endpoints, etcd.Remote.User, etcd.Remote.Password) = ("a:1", "u", given));
        var settings = RemoteHocon.Read(ActorEtcd.Host.Member.Embedding.EmbeddedSettings.SectionOf(config));
        Assert.Equal(sent, settings!.Client.Password);
    }

    [Fact]
    public void Neither_or_both_in_the_options_are_refused_with_both_names()
    {
        AssertNamesBoth(RefusalOf(static _ => { }));
        AssertNamesBoth(RefusalOf(static etcd => (etcd.DataDirectory, etcd.Endpoints) = ("data", "http://a:2379")));
    }

    [Fact]
    public void List_of_endpoints_in_hocon_is_refused() => Assert.Contains(
        "akka.etcd.endpoints",
        Assert.Throws<ConfigurationException>(static () => RemoteHocon.Read(
            ActorEtcd.Host.Member.Embedding.EmbeddedSettings.SectionOf("""akka.etcd.endpoints = ["http://a:2379", "http://b:2379"]"""))).Message,
        StringComparison.Ordinal);

    [Fact]
    public async Task Actor_system_with_neither_fails_with_both_names_instead_of_waiting()
    {
        var system = ActorSystem.Create("shop", """akka.etcd.coordination.lease-class = "ActorEtcd.Client.EtcdLease, ActorEtcd.Member" """);
        try
        {
            AssertNamesBoth(Assert.Throws<ConfigurationException>(() => Etcd.Get(system)).Message);
            var failure = await Assert.ThrowsAnyAsync<Exception>(() => LeaseProvider.Get(system).GetLease("job", "akka.etcd.coordination", "ann").Acquire());
            AssertNamesBoth(failure.ToString());
        }
        finally
        {
            await system.Terminate();
        }
    }

    [Fact]
    public void Actor_system_that_lists_the_extension_with_neither_does_not_start() => AssertNamesBoth(Assert.ThrowsAny<Exception>(
        static () => ActorSystem.Create("shop", """akka.extensions = ["ActorEtcd.Client.EtcdExtension, ActorEtcd.Member"]""")).ToString());

    [Fact]
    public async Task Actor_system_with_both_fails_before_it_creates_a_data_directory()
    {
        using var data = new TempDir();
        await using var application = Application.Start(data, """akka.etcd.endpoints = "http://a:2379" """);

        AssertNamesBoth(Assert.Throws<ConfigurationException>(() => application.Etcd).Message);
        Assert.Empty(Directory.GetFileSystemEntries(data.Path));
    }

    [Fact]
    public async Task Node_without_a_peer_listener_refuses_to_add_a_member()
    {
        using var data = new TempDir();
        await using var application = Application.Start(data);

        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => application.Etcd.AddMemberAsync("b", $"http://127.0.0.1:{FreePorts.Next()}", asLearner: true));

        Assert.Contains("EtcdOptions.InitialCluster", refusal.Message, StringComparison.Ordinal);
        Assert.Single(await application.Etcd.MembersAsync());
    }

    [Fact]
    public async Task Node_that_first_ran_alone_grows_under_its_configured_peer_url()
    {
        using var data = new TempDir();
        var (a, b) = ($"http://127.0.0.1:{FreePorts.Next()}", $"http://127.0.0.1:{FreePorts.Next()}");
        await using (var alone = await StartAsync("a", cluster: null))
        {
            await Poll.UntilAsync("a write", Application.WaitTimeout, async () => await alone.Etcd.PutAsync("k", "1") > 0);
        }

        await using var first = await StartAsync("a", $"a={a}");
        var cluster = await first.Etcd.AddMemberAsync("b", b, asLearner: true);

        Assert.Equal([$"a={a}", $"b={b}"], cluster.Split(',').Order(StringComparer.Ordinal));
        await using var second = await StartAsync("b", cluster);
        await Poll.UntilAsync("the promotion", Application.WaitTimeout, async () => (await first.Etcd.MembersAsync()).All(static member => !member.IsLearner));
        await Poll.UntilAsync("the value", Application.WaitTimeout, async () => await second.Etcd.GetAsync("k") == "1");

        Task<Instance> StartAsync(string name, string? cluster) => Instance.StartAsync(etcd =>
        {
            (etcd.Name, etcd.DataDirectory, etcd.InitialCluster) = (name, Path.Combine(data.Path, name), cluster);
            (etcd.JoinsExistingCluster, etcd.AutoPromoteLearners) = (name == "b", true);
        });
    }

    private static void AssertNamesBoth(string message)
    {
        Assert.Contains("akka.etcd.data-directory", message, StringComparison.Ordinal);
        Assert.Contains("akka.etcd.endpoints", message, StringComparison.Ordinal);
    }

    private static Config Configure(Action<EtcdOptions> configure)
        => new AkkaConfigurationBuilder(new ServiceCollection(), "shop").WithEtcd(configure).Configuration.Value;

    private static string RefusalOf(Action<EtcdOptions> configure) => Assert.Throws<ConfigurationException>(() => Configure(configure)).Message;
}
