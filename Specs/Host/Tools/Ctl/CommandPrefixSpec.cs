using ActorEtcd.Host.Tools.Ctl;
using Xunit;

namespace ActorEtcd.Specs.Host.Tools.Ctl;

public sealed class CommandPrefixSpec
{
    [Theory]
    [InlineData("t", "txn")]
    [InlineData("to", "top")]
    [InlineData("s", "snapshot")]
    [InlineData("st", "standby")]
    [InlineData("d", null)]
    public void Prefix_selects_the_command_that_it_selects_in_etcd(string prefix, string? name)
        => Assert.Equal(name, CtlCommands.Root("etcdctl").Child(prefix)?.Name);
}
