using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Member.Standby;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Persistence.EtcdData;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Akka.Configuration;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Member.Standby;

/// <summary><c>--standby-of</c> where it cannot take effect.</summary>
public sealed class StandbyStartSpec : IDisposable
{
    private const string Refusal = "--standby-of cannot take effect";

    private readonly TempDir _dir = new();
    private readonly string[] _flag = ["--standby-of", $"127.0.0.1:{FreePorts.Next()}"];

    public void Dispose() => _dir.Dispose();

    [Fact]
    public async Task Flag_stops_a_member_that_has_data_or_joins_a_cluster_with_data()
    {
        await using var member = new ActorEtcdProcess(MemberSettings.Alone(_dir.Path, "old"));
        await member.StartAndWaitAsync();
        await member.PutAsync("a", "1");

        // The write is only in the log, so the member starts with an empty store.
        await member.KillAsync();
        await AssertStopsAsync(member.Settings with { ExtraArguments = _flag }, Refusal);
        await member.StartAndWaitAsync();
        Assert.Equal(1, (await member.AllAsync()).Count);

        var joiner = MemberSettings.Alone(_dir.Path, "joiner");
        await member.CallAsync(AdminMethods.MemberAdd, new MemberAddRequest { PeerURLs = { joiner.PeerUrl }, IsLearner = true });
        await AssertStopsAsync((joiner with { ExtraArguments = _flag }).Joining(member.Settings), Refusal);
    }

    [Fact]
    public async Task Flag_on_a_directory_of_etcd_stops_the_start_before_it_is_converted()
    {
        await using var etcd = MemberProcess.Of(ServerKind.Etcd, MemberSettings.Alone(_dir.Path));
        await etcd.StartAndWaitAsync();
        await etcd.KillAsync();

        await AssertStopsAsync(etcd.Settings with { ExtraArguments = _flag }, "holds the data of an etcd member");

        Assert.True(EtcdMemberDirectory.IsEtcd(etcd.Settings.DataDir));
    }

    [Fact]
    public void Source_in_the_settings_of_an_embedded_node_is_refused()
        => Assert.Throws<ConfigurationException>(static () => StandbySettings.Read(ConfigurationFactory.ParseString("standby-of = \"127.0.0.1:1\"")));

    private static async Task AssertStopsAsync(MemberSettings settings, string message)
    {
        await using var flagged = new ActorEtcdProcess(settings);
        flagged.Start();
        Assert.Equal(1, await flagged.WaitForExitAsync());
        await flagged.UntilLoggedAsync(message);
        Assert.DoesNotContain("ready to serve client requests", flagged.Log, StringComparison.Ordinal);
    }
}
