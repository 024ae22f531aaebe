using ActorEtcd.Client;
using ActorEtcd.Host.Config;
using ActorEtcd.Host.Server.Config;
using ActorEtcd.Host.Server.Startup;
using ActorEtcd.Specs.Support;
using Akka.Actor;
using Xunit;

namespace ActorEtcd.Specs.Host.Server.Config;

public sealed class IneffectiveKeysSpec
{
    [Theory]
    [InlineData("akka.etcd.backup.url", "--backup-url")]
    [InlineData("akka.etcd.quota-bytes", "--quota-backend-bytes")]
    [InlineData("akka.etcd.raft.catch-up-entries", "--snapshot-catchup-entries")]
    [InlineData("akka.etcd.security.client-cert-auth", "--client-cert-auth")]
    [InlineData("akka.etcd.remote.user", "embedded")]
    [InlineData("akka.etcd.request-batcher.pending-byte-max", "unknown")]
    [InlineData("akka.remote.etcd.handshake-max", "unknown")]
    [InlineData("akka.persistence.journal.etcd-wal.segment-byte", "unknown")]
    [InlineData("akka.ectd.store.segment-bytes", "unknown")]
    [InlineData("store.segment-bytes", "unknown")]
    public void Key_without_effect_is_named_with_advice(string key, string advice)
        => Assert.Matches($"sets {key}, .*{advice}", Assert.Single(IneffectiveKeys.WarningsFor($"{key} = 1")));

    [Theory]
    [InlineData("endpoints = \"http://127.0.0.1:1\"")]
    [InlineData("endpoints = [\"http://127.0.0.1:1\"]")]
    [InlineData("data-directory = /dev/null/data")]
    public void Key_of_an_application_does_not_stop_a_server(string setting)
    {
        var flags = FlagParser.Parse(ServerFlags.All, [], new Dictionary<string, string>(), static _ => { });
        var hocon = $"akka.etcd.{setting}\nakka.etcd.raft.check-quorum = off";
        var options = ServerOptionsReader.Read(flags) with { Hocon = hocon };
        var config = AkkaConfig.For(options, "akka { loggers = [], actor.provider = local }");
        using var system = ActorSystem.Create("server", config);

        Assert.NotNull(Etcd.HostedIn(system));
        Assert.False(system.Settings.Config.GetBoolean("akka.etcd.raft.check-quorum"));
    }

    [Theory]
    [InlineData("")]
    [InlineData("# nothing")]
    [InlineData("akka.etcd { raft.check-quorum = off, request-batcher.pending-max = 5, dispatcher.throughput = 1 }")]
    [InlineData("sizes.big = 1MiB\nakka.etcd.store.segment-bytes = ${sizes.big}")]
    public void Key_with_effect_causes_no_warning(string hocon) => Assert.Empty(IneffectiveKeys.WarningsFor(hocon));

    [Theory]
    [InlineData("hocon/host.conf")]
    [InlineData("hocon/persistence.conf")]
    public void Defaults_of_a_server_cause_no_warning(string file)
        => Assert.Empty(IneffectiveKeys.WarningsFor(Repository.Read(file)));
}
