using System.Globalization;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Processes.Chaos.Faults;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Google.Protobuf;
using Xunit;
using Xunit.Abstractions;

namespace ActorEtcd.Specs.Processes.Host.Cluster;

/// <summary>
/// Disks with low write throughput. One fsync of the whole backlog would outlast an election timeout, and the leader would mistake its
/// disk for a stalled one.
/// </summary>
[Collection(AloneCollection.Name)]
public sealed class SlowDiskSpec(ITestOutputHelper output) : IDisposable
{
    private const int KibPerSecond = 20 * 1024;
    private const int ValueBytes = 1_000_000;
    private const int Clients = 60;

    private static readonly TimeSpan CallWithin = TimeSpan.FromSeconds(60);

    private readonly List<DiskFaults> _disks = [];

    [DiskFaultsFact]
    public async Task Leader_stays_while_large_values_are_put_together_on_slow_disks()
    {
        await using ThreeNodeCluster cluster = await ThreeNodeCluster.StartAsync(ServerKind.ActorEtcd, OnADiskOfItsOwn);
        await cluster.GuardAsync(async () =>
        {
            await using var vitals = await Vitals.WatchAsync(cluster);
            _disks.ForEach(static disk => disk.KibPerSecond = KibPerSecond);
            MemberProcess leader = await cluster.LeaderAsync();
            await Task.WhenAll(Enumerable.Range(0, Clients).Select(client => PutAsync(leader, client)));
            output.WriteLine(await vitals.SummaryAsync());
            Assert.False(await vitals.HasChangedAsync(), "another leads");
        });
    }

    public void Dispose() => _disks.ForEach(static disk => disk.Dispose());

    private static async Task PutAsync(MemberProcess member, int client)
    {
        await using EtcdChannel channel = await member.ConnectAsync();
        await channel.UnaryAsync(
            EtcdMethods.Put,
            new PutRequest
            {
                Key = ByteString.CopyFromUtf8(client.ToString(CultureInfo.InvariantCulture)),
                Value = UnsafeByteOperations.UnsafeWrap(new byte[ValueBytes]),
            },
            CallWithin);
    }

    private MemberSettings OnADiskOfItsOwn(MemberSettings settings)
    {
        var disk = new DiskFaults(Path.GetDirectoryName(settings.DataDir)!, settings.Name, settings.DataDir);
        _disks.Add(disk);
        return settings with { Environment = disk.Environment };
    }
}
