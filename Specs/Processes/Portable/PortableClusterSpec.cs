using System.Text;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Persistence.Platform;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Processes.Host.Cluster;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Google.Protobuf;
using Xunit;

namespace ActorEtcd.Specs.Processes.Portable;

/// <summary>Real servers on the portable path, with files so small that each run rotates, maps and deletes some.</summary>
public sealed class PortableClusterSpec : IDisposable
{
    private const int Keys = 40;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(180);

    private readonly TempDir _dir = new();
    private readonly Dictionary<string, string> _expected = [];

    internal static Dictionary<string, string> Portable { get; } = new() { [Os.PortableVariable] = "1" };

    public void Dispose() => _dir.Dispose();

    [Fact]
    public async Task Cluster_checkpoints_compacts_catches_a_member_up_and_restarts_after_a_kill()
    {
        string hocon = Path.Combine(_dir.Path, "small.conf");
        await File.WriteAllTextAsync(
            hocon, "akka.etcd.store.segment-bytes = 32KiB\nakka.persistence.journal.etcd-wal.segment-bytes = 262144", Encoding.UTF8);
        await using ThreeNodeCluster cluster = await ThreeNodeCluster.StartAsync(
            ServerKind.ActorEtcd,
            static settings => settings with { Environment = Portable },
            "--hocon-file", hocon, "--snapshot-count", "20", "--snapshot-catchup-entries", "5");
        await cluster.GuardAsync(async () =>
        {
            (MemberProcess first, MemberProcess away) = (cluster.Members[0], cluster.Members[2]);
            await AssertIsPortableAsync(first);
            await PutAsync(first, 'a');
            await PutAsync(first, 'b');
            string oldest = await Poll.UntilAsync("a checkpoint of many segments", Timeout, () => Task.FromResult(
                SegmentsOf(first) is { Length: > 8 } files ? files.Min(StringComparer.Ordinal) : null));

            await away.KillAsync();
            long revision = await PutAsync(first, 'c');
            await using (EtcdChannel channel = await first.ConnectAsync())
            {
                await channel.OnceAsync(
                    EtcdMethods.Compact,
                    new CompactionRequest { Revision = revision, Physical = true },
                    "etcdserver: mvcc: required revision has been compacted");
                await channel.UntilDoneAsync(EtcdMethods.Defragment, new DefragmentRequest());
            }

            await PutAsync(first, 'd');
            await Poll.UntilAsync("the oldest segment to be deleted", Timeout, () => Task.FromResult(!File.Exists(oldest)));
            await away.StartAndWaitAsync();
            await ClusterChecks.EveryMemberHasAsync(cluster, _expected);

            await Task.WhenAll(cluster.Members.Select(static member => member.KillAsync()));
            await cluster.StartAllAsync();
            await ClusterChecks.EveryMemberHasAsync(cluster, _expected);
            Assert.All(cluster.Members, static member => Assert.DoesNotContain("quarantined", member.Log, StringComparison.Ordinal));
        });
    }

    private static string[] SegmentsOf(MemberProcess member) =>
        Directory.GetFiles(Path.Combine(member.Settings.DataDir, "member", "segments"), "*.seg");

    // Only the Linux path knows its limit of open files.
    private static async Task AssertIsPortableAsync(MemberProcess member)
    {
        using var http = new HttpClient { Timeout = Timeout };
        string metrics = await http.GetStringAsync(new Uri($"{member.Settings.ClientUrl}/metrics"));
        Assert.Contains("process_max_fds NaN", metrics, StringComparison.Ordinal);
    }

    /// <summary>Overwrites every key and returns the last revision.</summary>
    private async Task<long> PutAsync(MemberProcess member, char letter)
    {
        await using EtcdChannel channel = await member.ConnectAsync();
        long revision = 0;
        for (int number = 0; number < Keys; number++)
        {
            (string key, string value) = ($"key/{number}", $"{number} {new string(letter, 6000)}");
            var put = new PutRequest { Key = ByteString.CopyFromUtf8(key), Value = ByteString.CopyFromUtf8(value) };
            revision = (await channel.UntilDoneAsync(EtcdMethods.Put, put)).Header.Revision;
            _expected[key] = value;
        }

        return revision;
    }
}
