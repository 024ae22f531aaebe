using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Google.Protobuf;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Cluster;

/// <summary>
/// Corrupts segment records just before a running member reads them for watch catch-up, apply or compaction. The member must repair
/// them from its peers without a restart.
/// </summary>
public sealed partial class CorruptedRecordSpec : IDisposable
{
    private const int Keys = 200;

    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(180);
    private static readonly TimeSpan CallWithin = TimeSpan.FromSeconds(30);

    private readonly TempDir _dir = new();
    private int _version;

    public void Dispose() => _dir.Dispose();

    [Fact]
    public async Task Watcher_entries_and_compaction_wait_for_a_corrupt_record_to_be_repaired()
    {
        string hocon = Path.Combine(_dir.Path, "small.conf");
        await File.WriteAllTextAsync(hocon, "akka.etcd.store.segment-bytes = 64KiB", Encoding.UTF8);
        await using ThreeNodeCluster cluster = await ThreeNodeCluster.StartAsync(
            ServerKind.ActorEtcd, "--hocon-file", hocon, "--snapshot-count", "50");
        await cluster.GuardAsync(async () =>
        {
            await PutAllAsync(cluster);
            await PutAllAsync(cluster);
            long revision = await PutAllAsync(cluster);
            MemberProcess member = await cluster.FollowerAsync();
            int process = member.ProcessId;

            // Watch catch-up reads the whole history.
            int repaired = await FlipAsync(member, "key/0050");
            await using (var watch = new ResumingWatch([member], 0, "key/", fromRevision: 2))
            {
                await Poll.UntilAsync($"the watch to deliver revision {revision}", WaitTimeout, () => Task.FromResult(watch.NextRevision > revision));
                Assert.Equal(0, watch.Resumptions);
            }

            await RepairedAsync(member, repaired);

            // A put with prev_kv reads the previous value.
            repaired = await FlipAsync(member, "key/0120");
            await AppliedAsync(member, await PutAllAsync(cluster));
            await RepairedAsync(member, repaired);

            // Overwrite every second key, so that compaction finds segments that are half garbage.
            revision = await PutAllAsync(cluster, step: 2);
            await AppliedAsync(member, revision);
            repaired = await FlipAsync(member, "key/0101");
            await using (EtcdChannel channel = await member.ConnectAsync())
            {
                await channel.OnceAsync(
                    EtcdMethods.Compact,
                    new CompactionRequest { Revision = revision, Physical = true },
                    "etcdserver: mvcc: required revision has been compacted");
                await channel.UnaryAsync(EtcdMethods.Defragment, new DefragmentRequest(), WaitTimeout);
            }

            await RepairedAsync(member, repaired);
            await AgreeAsync(cluster);
            Assert.Equal(process, member.ProcessId);
        });
    }

    [GeneratedRegex("repaired segment .+ with [1-9]")]
    private static partial Regex Repaired();

    private static int RepairedBy(MemberProcess member) => Repaired().Count(member.Log);

    private static Task RepairedAsync(MemberProcess member, int before) => Poll.UntilAsync(
        $"{member.Settings.Name} to repair its segment", WaitTimeout, () => Task.FromResult(RepairedBy(member) > before));

    /// <summary>Flips a bit in the key's newest value in a sealed segment; returns the member's repair count so far.</summary>
    private static async Task<int> FlipAsync(MemberProcess member, string key)
    {
        int repaired = RepairedBy(member);
        await Poll.UntilAsync($"{key} to be in a sealed segment of {member.Settings.Name}", WaitTimeout, () =>
        {
            string[] files = Directory.GetFiles(Path.Combine(member.Settings.DataDir, "member", "segments"), "*.seg");
            foreach (string file in files.OrderDescending(StringComparer.Ordinal).Skip(1))
            {
                int at = File.ReadAllBytes(file).AsSpan().LastIndexOf(Encoding.UTF8.GetBytes(key));
                if (at >= 0)
                {
                    Flip(file, at + key.Length + 20);
                    return Task.FromResult(true);
                }
            }

            return Task.FromResult(false);
        });
        return repaired;
    }

    private static void Flip(string path, long offset)
    {
        using FileStream file = File.Open(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete);
        file.Position = offset;
        int old = file.ReadByte();
        file.Position--;
        file.WriteByte((byte)(old ^ 4));
    }

    private static Task AppliedAsync(MemberProcess member, long revision) => Poll.UntilAsync(
        $"{member.Settings.Name} to apply revision {revision}", WaitTimeout, async () =>
        {
            await using EtcdChannel channel = await member.ConnectAsync();
            return (await channel.UnaryAsync(EtcdMethods.Status, new StatusRequest(), CallWithin)).Header.Revision >= revision;
        });

    /// <returns>The revision of the last put.</returns>
    private async Task<long> PutAllAsync(ThreeNodeCluster cluster, int step = 1)
    {
        _version++;
        long revision = 0;
        await using EtcdChannel channel = await (await cluster.LeaderAsync()).ConnectAsync();
        for (int key = 0; key < Keys; key += step)
        {
            PutResponse put = await channel.UntilDoneAsync(
                EtcdMethods.Put,
                new PutRequest
                {
                    Key = ByteString.CopyFromUtf8(string.Create(CultureInfo.InvariantCulture, $"key/{key:D4}")),
                    Value = ByteString.CopyFromUtf8($"{_version} {new string('v', 700)}"),
                    PrevKv = true,
                });
            revision = put.Header.Revision;
        }

        return revision;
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
