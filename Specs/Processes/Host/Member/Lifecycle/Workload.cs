using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Config;
using ActorEtcd.Host.Member.Lifecycle;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Server.Startup;
using ActorEtcd.Specs.Host.Server;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Processes.Support;
using Google.Protobuf;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Member.Lifecycle;

/// <summary>Writes numbered keys to a server whose files are small enough to be many, and checks the two allowed outcomes of a start.</summary>
internal static class Workload
{
    public static string[] SmallFiles(string directory)
    {
        string hocon = Path.Combine(directory, "small.conf");
        File.WriteAllText(hocon, "akka.etcd.store.segment-bytes = 64KiB\nakka.persistence.journal.etcd-wal.segment-bytes = 32768");
        return ["--hocon-file", hocon, "--snapshot-count", "30"];
    }

    public static async Task PutAsync(MemberProcess member, int from, int to, char filler = 'v')
    {
        await using EtcdChannel channel = await member.ConnectAsync();
        for (int i = from; i < to; i++)
        {
            await Node.PutAsync(channel, $"key/{i:d4}", new string(filler, 2500));
        }
    }

    public static async Task AssertServesAsync(MemberProcess member, int count, string what)
    {
        await using EtcdChannel channel = await member.ConnectAsync();
        RangeResponse all = await channel.UntilDoneAsync(EtcdMethods.Range, new RangeRequest { Key = ByteString.CopyFrom(0), RangeEnd = ByteString.CopyFrom(0) });
        int found = all.Kvs.Count(static pair => pair.Value.Length == 2500 && pair.Value[0] == 'v');
        Assert.True(found == count, $"{what}: serves {found} of {count} acknowledged keys");
    }

    /// <summary>Runs the server's start-up in this process, which is fast enough for thousands of states.</summary>
    /// <returns>The reason of a refusal, checked to name a command and to have changed nothing; null if the member may start.</returns>
    public static async Task<string?> RefusalAsync(MemberProcess member, DirectoryImage image, TimeSpan quorumTimeout = default)
    {
        var own = member.Settings;
        image.Write(own.DataDir);
        string[] arguments =
        [
            "--name", own.Name, "--data-dir", own.DataDir, "--initial-advertise-peer-urls", own.PeerUrl,
            "--initial-cluster", own.InitialCluster, "--initial-cluster-token", own.Token,
        ];
        ServerOptions options = ServerOptionsReader.Read(FlagParser.Parse(ServerFlags.All, arguments, new Dictionary<string, string>(), static _ => { }));
        try
        {
            (await new MemberLifecycle(ServerStartup.SettingsOf(options) with { QuorumTimeout = quorumTimeout }).StartAsync()).Dispose();
            return null;
        }
        catch (StartRefusedException refusal)
        {
            Assert.Contains("`etcdutl snapshot restore ", refusal.Message, StringComparison.Ordinal);
            Assert.Matches(@"metadata\.json|/member/(members|wal|snap|segments)|belong to member", refusal.Message);
            Assert.Equal(image.Fingerprint, DirectoryImage.Read(own.DataDir).Fingerprint);
            return refusal.Message;
        }
    }
}
