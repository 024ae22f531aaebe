using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Persistence.Import;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Google.Protobuf;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Member.Import;

/// <summary>
/// The data directory of a member that was killed. A checkpoint holds a lease, a user and the values "early-N"; only the WAL
/// holds the values "late-N" and, as its last entry, that authentication is on.
/// </summary>
public sealed class KilledMember : IAsyncLifetime, IDisposable
{
    public const int Early = 10;
    public const int Late = 5;
    public const long Lease = 77;

    private readonly TempDir _dir = new();

    public string DataDir => Path.Combine(_dir.Path, "default");

    public async Task InitializeAsync()
    {
        await using var member = new ActorEtcdProcess(MemberSettings.Alone(_dir.Path) with { ExtraArguments = ["--bcrypt-cost", "4"] });
        await member.StartAndWaitAsync();
        await using var channel = await member.ConnectAsync();
        await channel.UnaryAsync(EtcdMethods.LeaseGrant, new LeaseGrantRequest { ID = Lease, TTL = 5000 });
        (await Etcdctl.RunAsync(member.Endpoint, "user", "add", "root:secret")).Succeeded();
        (await Etcdctl.RunAsync(member.Endpoint, "user", "grant-role", "root", "root")).Succeeded();
        await PutAsync(channel, "early", Early);
        (await Etcdctl.RunAsync(member.Endpoint, "defrag")).Succeeded();
        await Poll.UntilAsync(
            "a checkpoint", TimeSpan.FromSeconds(120), () => Task.FromResult(Directory.GetFiles(new ImportPaths(DataDir, null).Snap, "*.snap").Length > 0));
        await PutAsync(channel, "late", Late);
        (await Etcdctl.RunAsync(member.Endpoint, "auth", "enable")).Succeeded();
        await member.KillAsync();
        ImportLayout.Shrink(DataDir);
    }

    public Task DisposeAsync() => Task.CompletedTask;

    public void Dispose() => _dir.Dispose();

    private static async Task PutAsync(EtcdChannel channel, string prefix, int count)
    {
        for (var number = 0; number < count; number++)
        {
            await channel.UnaryAsync(EtcdMethods.Put, new PutRequest
            {
                Key = ByteString.CopyFromUtf8($"{prefix}/{number}"),
                Value = ByteString.CopyFromUtf8($"{prefix}-{number}"),
                Lease = number == 0 ? Lease : 0,
            });
        }
    }
}
