using ActorEtcd.Auth;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Messages;
using ActorEtcd.Specs.Host.Member.Embedding;
using ActorEtcd.Specs.Support;
using Akka.Actor;
using Xunit;
using Rpc = ActorEtcd.Host.Protos.Etcdserverpb;

namespace ActorEtcd.Specs.Host.Member.Api;

/// <summary>A back end for <see cref="EtcdContract"/>, and the means to act on it from outside the application.</summary>
public abstract class ContractStore : IAsyncLifetime
{
    public abstract string Backend { get; }

    internal Instance Instance { get; private set; } = null!;

    public async Task InitializeAsync() => Instance = await StartAsync();

    public virtual async Task DisposeAsync() => await Instance.DisposeAsync();

    public abstract Task CompactAsync(long revision);

    public abstract Task RevokeAsync(LeaseId lease);

    /// <summary>Ends every watch stream, and returns when requests succeed again.</summary>
    public abstract Task InterruptAsync();

    /// <summary>Restarts the node or the server on its data, and returns when requests succeed again.</summary>
    public abstract Task RestartAsync();

    private protected abstract Task<Instance> StartAsync();

    public sealed class Embedded : ContractStore, IDisposable
    {
        private readonly TempDir _data = new();

        public override string Backend => "embedded";

        public override async Task CompactAsync(long revision) => await (await Instance.Etcd.Node).CompactAsync(new CompactionRequest(revision));

        public override async Task RevokeAsync(LeaseId lease) => await (await Instance.Etcd.Node).LeaseRevokeAsync(lease, Credentials.Internal);

        public override async Task InterruptAsync()
        {
            Instance.System.ActorSelection("/user/etcd/apply").Tell(PoisonPill.Instance);
            await Poll.UntilAsync("the end of the node", Application.WaitTimeout, () => Task.FromResult(Instance.Etcd.Node.IsFaulted));
            await Instance.Etcd.RestartAsync().WaitAsync(Application.WaitTimeout);
        }

        public override Task RestartAsync() => Instance.Etcd.RestartAsync().WaitAsync(Application.WaitTimeout);

        public void Dispose() => _data.Dispose();

        private protected override Task<Instance> StartAsync() => Instance.StartAsync(etcd =>
        {
            etcd.DataDirectory = _data.Path;
            etcd.InitialCluster = $"default=http://127.0.0.1:{FreePorts.Next()}";
        });
    }

    public sealed class OwnServer() : Remote(ServerKind.ActorEtcd);

    public sealed class EtcdServer() : Remote(ServerKind.Etcd);

    public abstract class Remote(ServerKind kind) : ContractStore, IDisposable
    {
        private TcpProxy? _proxy;

        public override string Backend => "remote";

        internal SingleServer Server { get; private set; } = null!;

        public override async Task CompactAsync(long revision)
            => await Server.Channel.UnaryAsync(EtcdMethods.Compact, new Rpc.CompactionRequest { Revision = revision });

        public override async Task RevokeAsync(LeaseId lease)
            => await Server.Channel.UnaryAsync(EtcdMethods.LeaseRevoke, new Rpc.LeaseRevokeRequest { ID = lease.Value });

        public override Task InterruptAsync()
        {
            _proxy!.Cut();
            _proxy.Heal();
            return Instance.Etcd.GetAsync("any");
        }

        public override async Task RestartAsync()
        {
            await Server.RestartAsync();
            await Instance.Etcd.GetAsync("any");
        }

        public override async Task DisposeAsync()
        {
            await base.DisposeAsync();
            await Server.DisposeAsync();
        }

        public void Dispose()
        {
            _proxy?.Dispose();
            GC.SuppressFinalize(this);
        }

        private protected override async Task<Instance> StartAsync()
        {
            Server = await SingleServer.StartAsync(kind);
            _proxy = new TcpProxy(Server.Process.Settings.ClientPort);
            try
            {
                return await Instance.ConnectAsync($"http://127.0.0.1:{_proxy.Port}");
            }
            catch
            {
                await Server.DisposeAsync();
                throw;
            }
        }
    }
}

[CollectionDefinition(nameof(ContractStore.OwnServer))]
public sealed class OwnServerSpecs : ICollectionFixture<ContractStore.OwnServer>;

[CollectionDefinition(nameof(ContractStore.EtcdServer))]
public sealed class EtcdServerSpecs : ICollectionFixture<ContractStore.EtcdServer>;
