using ActorEtcd.Host.Server.Config;
using ActorEtcd.Specs.Support;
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
    [InlineData("")]
    [InlineData("# nothing")]
    [InlineData("akka.etcd { raft.check-quorum = off, gateway.pending-max = 5, dispatcher.throughput = 1 }")]
    [InlineData("sizes.big = 1MiB\nakka.etcd.store.segment-bytes = ${sizes.big}")]
    public void Key_with_effect_causes_no_warning(string hocon) => Assert.Empty(IneffectiveKeys.WarningsFor(hocon));

    [Theory]
    [InlineData("hocon/host.conf")]
    [InlineData("hocon/persistence.conf")]
    public void Defaults_of_a_server_cause_no_warning(string file)
        => Assert.Empty(IneffectiveKeys.WarningsFor(Repository.Read(file)));
}
