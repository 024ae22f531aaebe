using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Processes.Chaos.Faults;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Google.Protobuf;

namespace ActorEtcd.Specs.Processes.Chaos.Matrix;

/// <summary>A real etcd as a pair's arbiter, which each member reaches over links of its own.</summary>
internal sealed class MatrixArbiter : IAsyncDisposable
{
    private const string Name = "arbiter";

    private readonly TempDir _dir = new();
    private readonly PeerLinks _links = new();
    private readonly int _port = FreePorts.Next();

    public MatrixArbiter() => Server = new EtcdProcess(MemberSettings.Alone(_dir.Path, Name));

    public MemberProcess Server { get; }

    public IReadOnlyList<string> Flags => [$"--arbiter=http://127.0.0.1:{_port}/pairs"];

    public async Task StartAsync(ChaosCluster cluster)
    {
        await Server.StartAndWaitAsync();
        _links.Members = () => [.. cluster.Members, Server];
        _links.Listen(Name, _port, Server.Settings.ClientPort);
    }

    public void ChangeLinks(IEnumerable<MemberProcess> members, Action<TcpLink> change)
    {
        foreach (MemberProcess member in members)
        {
            change(_links.Between(member.Settings.Name, Name));
            change(_links.Between(Name, member.Settings.Name));
        }
    }

    public async Task EmptyAsync()
    {
        await Server.KillAsync();
        Directory.Delete(Server.Settings.DataDir, recursive: true);
        await Server.StartAndWaitAsync();
    }

    public async Task<long> CountRecordsAsync()
    {
        await using EtcdChannel channel = await Server.ConnectAsync();
        ByteString all = ByteString.CopyFromUtf8("\0");
        RangeResponse found = await channel.UnaryAsync(EtcdMethods.Range, new() { Key = all, RangeEnd = all });

        // Each record has a second key, which names the store that it was created in.
        return found.Kvs.Count(static entry => !entry.Key.Span.EndsWith(".origin"u8));
    }

    public Task HealAsync()
    {
        _links.HealAll();
        return Server.IsRunning ? Task.CompletedTask : Server.StartAndWaitAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await Server.DisposeAsync();
        _links.Dispose();
        _dir.Dispose();
    }
}
