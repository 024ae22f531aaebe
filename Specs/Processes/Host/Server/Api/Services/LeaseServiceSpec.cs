using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Server.Api.Services;

public sealed class LeaseServiceSpec(ServerFixture fixture) : IClassFixture<ServerFixture>
{
    [Fact]
    public async Task Overlapping_renewals_on_one_stream_are_all_served_in_order()
    {
        var channel = fixture.Server.Channel;
        long lease = (await channel.UnaryAsync(EtcdMethods.LeaseGrant, new LeaseGrantRequest { TTL = 600 })).ID;

        // Unknown leases wait for a read barrier, and the known one does not.
        (long Id, long Ttl)[] expected = [.. Enumerable.Range(1, 2500).Select(n => n % 3 == 0 ? (n, 0L) : (lease, 600L))];
        await using var stream = channel.Duplex(EtcdMethods.LeaseKeepAlive);
        var responses = stream.ReadAllAsync().Select(static response => (response.ID, response.TTL)).ToArrayAsync().AsTask();
        foreach (var (id, _) in expected)
        {
            await stream.WriteAsync(new LeaseKeepAliveRequest { ID = id });
        }

        await stream.CompleteRequestsAsync();

        Assert.Equal(expected, await responses.WaitAsync(TimeSpan.FromSeconds(60)));
    }
}
