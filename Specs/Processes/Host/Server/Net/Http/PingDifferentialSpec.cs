using System.Net;
using ActorEtcd.Specs.Host.Server.Net.Http;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Server.Net.Http;

/// <summary>etcd and ActorEtcd send the same GOAWAY after the same number of excessive pings.</summary>
public sealed class PingDifferentialSpec
{
    private const int PingsMax = 20;

    [Fact]
    public async Task Both_servers_send_the_client_away_alike()
        => Assert.Equal(await PingAsync(ServerKind.Etcd), await PingAsync(ServerKind.ActorEtcd));

    // Returns the number of acknowledged pings and the GOAWAY that followed.
    private static async Task<string> PingAsync(ServerKind kind)
    {
        await using SingleServer server = await SingleServer.StartAsync(kind);
        await using RawHttp2 client = await RawHttp2.ConnectAsync(new IPEndPoint(IPAddress.Loopback, server.Process.Settings.ClientPort));
        for (int sent = 1; sent <= PingsMax; sent++)
        {
            await client.SendAsync(RawHttp2.Ping, 0, new byte[8]);
            (byte type, _, byte[] payload) = (await client.ReceiveAsync(RawHttp2.Ping, RawHttp2.GoAway)).GetValueOrDefault();
            if (type == RawHttp2.Ping)
            {
                continue;
            }

            return $"{sent} pings, {Convert.ToHexString(payload)}";
        }

        return $"{PingsMax} pings and no GOAWAY";
    }
}
