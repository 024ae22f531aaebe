using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Google.Protobuf;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Cluster;

/// <summary>A bit flip in a segment of a running or stopped member is repaired by fetching only that record from a peer.</summary>
public sealed partial class RepairedSegmentSpec : IDisposable
{
    private const string Repaired = "repaired segment ";
    private const int SegmentHeaderBytes = 16;
    private const int Puts = 400;

    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(180);
    private static readonly TimeSpan CallWithin = TimeSpan.FromSeconds(60);

    private readonly TempDir _dir = new();

    public void Dispose() => _dir.Dispose();

    [Fact]
    public async Task Flipped_bit_of_a_segment_is_repaired_by_the_others_while_the_member_runs_and_when_it_starts()
    {
        string hocon = Path.Combine(_dir.Path, "small.conf");
        await File.WriteAllTextAsync(hocon, "akka.etcd.store.segment-bytes = 64KiB", Encoding.UTF8);
        await using ThreeNodeCluster cluster = await ThreeNodeCluster.StartAsync(
            ServerKind.ActorEtcd, "--hocon-file", hocon, "--snapshot-count", "50");
        await cluster.GuardAsync(async () =>
        {
            await PutAsync(cluster.Members[0], Puts);

            MemberProcess running = cluster.Members[1];
            int process = running.ProcessId;
            Flip(await SealedSegmentAsync(running));
            await RefusedAsync(running);
            await Poll.UntilAsync("the scrubber to find it and the others to repair it", WaitTimeout, () =>
            {
                Assert.Equal(process, running.ProcessId);
                return Task.FromResult(IsRepaired(running));
            });

            MemberProcess stopped = cluster.Members[2];
            string segment = await SealedSegmentAsync(stopped);
            await stopped.KillAsync();
            Flip(segment);
            await stopped.StartAndWaitAsync();
            Assert.True(IsRepaired(stopped), stopped.Log);

            await AgreeAsync(cluster);
            Assert.DoesNotContain(cluster.Members, static member => member.Log.Contains("quarantined", StringComparison.Ordinal));
        });
    }

    /// <summary>The read needs every record of the first segment, so it fails until the segment is repaired.</summary>
    private static async Task RefusedAsync(MemberProcess member)
    {
        await using EtcdChannel channel = await member.ConnectAsync();
        try
        {
            await channel.UnaryAsync(
                EtcdMethods.Range,
                new RangeRequest { Key = ByteString.CopyFrom(0), RangeEnd = ByteString.CopyFrom(0), Revision = 140, Serializable = true },
                CallWithin);
            Assert.True(IsRepaired(member), "a range with a corrupted record was served");
        }
        catch (GrpcCallException refusal)
        {
            Assert.Equal(StatusCode.DataLoss, refusal.Code);
        }
    }

    private static bool IsRepaired(MemberProcess member) => member.Log.Contains(Repaired, StringComparison.Ordinal);

    private static void Flip(string segment)
    {
        using FileStream file = File.Open(segment, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete);
        file.Position = new Random(1).Next(SegmentHeaderBytes, (int)file.Length);
        int old = file.ReadByte();
        file.Position--;
        file.WriteByte((byte)(old ^ 4));
    }

    [GeneratedRegex("saved snapshot at index ([0-9]+)")]
    private static partial Regex Checkpoint();

    /// <summary>Waits until the oldest segment is sealed and referenced by a checkpoint.</summary>
    private static Task<string> SealedSegmentAsync(MemberProcess member) => Poll.UntilAsync<string>(
        $"{member.Settings.Name} to have three segments and a checkpoint", WaitTimeout, () =>
        {
            string[] files = Directory.GetFiles(Path.Combine(member.Settings.DataDir, "member", "segments"), "*.seg");
            bool isNamed = Checkpoint().Matches(member.Log).Any(static saved => int.Parse(saved.Groups[1].Value, CultureInfo.InvariantCulture) > Puts / 2);
            return Task.FromResult(files.Length >= 3 && isNamed ? files.Order(StringComparer.Ordinal).First() : null);
        });

    private static async Task PutAsync(MemberProcess member, int count)
    {
        await using EtcdChannel channel = await member.ConnectAsync();
        for (int put = 0; put < count; put++)
        {
            await Poll.UntilAsync($"put {put}", WaitTimeout, async () => await channel.UnaryAsync(
                EtcdMethods.Put,
                new PutRequest
                {
                    Key = ByteString.CopyFromUtf8($"key/{put % 150}"),
                    Value = ByteString.CopyFromUtf8($"{put} {new string('v', 700)}"),
                },
                CallWithin));
        }
    }

    private static Task AgreeAsync(ThreeNodeCluster cluster) => Poll.UntilAsync("the members to agree", WaitTimeout, async () =>
    {
        HashKVResponse[] hashes = await Task.WhenAll(cluster.Members.Select(static async member =>
        {
            await using EtcdChannel channel = await member.ConnectAsync();
            return await channel.UnaryAsync(EtcdMethods.HashKV, new HashKVRequest(), CallWithin);
        }));
        return Array.TrueForAll(hashes, hash => (hash.Hash, hash.HashRevision) == (hashes[0].Hash, hashes[0].HashRevision));
    });
}
