using ActorEtcd.Host.Client.SrvRecords;
using Xunit;

namespace ActorEtcd.Specs.Host.Server.Discovery;

public sealed class ResolverSettingsSpec
{
    [Fact]
    public void File_provides_servers_domains_and_timeouts()
    {
        ResolverSettings settings = ResolverSettings.Parse(
        [
            "# nameserver 127.0.0.9",
            "nameserver\t127.0.0.1 # the first",
            "nameserver nonsense",
            "nameserver ::1",
            "nameserver 127.0.0.3",
            "nameserver 127.0.0.4",
            "domain former.test",
            "search specs.test corp.test.",
            "options rotate timeout:1 attempts:3 ndots:5",
        ]);

        Assert.Equal(["127.0.0.1:53", "[::1]:53", "127.0.0.3:53"], settings.Servers.Select(static server => server.ToString()));
        Assert.Equal((TimeSpan.FromSeconds(1), 3), (settings.Timeout, settings.Attempts));
        Assert.Equal(["a.b.specs.test.", "a.b.corp.test.", "a.b."], settings.NamesOf("a.b"));
        Assert.Equal(["a.b."], settings.NamesOf("a.b."));
    }

    [Fact]
    public void Empty_file_means_this_machine_and_the_times_of_etcd()
    {
        ResolverSettings settings = ResolverSettings.Parse([]);

        Assert.Equal(["127.0.0.1:53", "[::1]:53"], settings.Servers.Select(static server => server.ToString()));
        Assert.Equal((TimeSpan.FromSeconds(5), 2), (settings.Timeout, settings.Attempts));
        Assert.Equal(["a.b."], settings.NamesOf("a.b"));
    }
}
