using System.Net;
using ActorEtcd.Host.Server.Net.Http2;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Host.Server.Net.Http2;

public sealed class DismissedClientsSpec
{
    [Theory]
    [InlineData("", false)]
    [InlineData("000400100000", true)]
    public void Client_that_dials_again_stays_out_unless_it_could_be_etcdctl(string settings, bool staysOut)
    {
        var clock = new SkewedClock(slowdown: 1000);
        var clients = new DismissedClients(clock);
        var hash = Crc32C.Compute(Convert.FromHexString(settings));
        for (var dismissal = 0; dismissal < 2; dismissal++)
        {
            // An idle client dials only at its next request.
            clients.Add(IPAddress.Loopback, hash, static () => true);
            clock.Jump(TimeSpan.FromMinutes(1));
            Assert.True(clients.TryRefuse(IPAddress.Loopback, hash));
            Assert.True(clients.TryRefuse(IPAddress.Loopback, hash));
            Assert.False(clients.TryRefuse(IPAddress.IPv6Loopback, hash));

            clock.Jump(TimeSpan.FromMilliseconds(800));
            Assert.Equal(staysOut, clients.TryRefuse(IPAddress.Loopback, hash));
        }
    }
}
