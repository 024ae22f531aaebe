using ActorEtcd.Auth;
using ActorEtcd.Client;
using ActorEtcd.Messages;
using ActorEtcd.Specs.Host.Member.Embedding;
using ActorEtcd.Specs.Support;
using Akka.Actor;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Api;

/// <summary>A back end for <see cref="EtcdContract"/>, and the means to act on it from outside the application.</summary>
public abstract class ContractStore : IAsyncLifetime
{
    public abstract string Backend { get; }

    /// <summary>A gRPC proxy lists itself in their place.</summary>
    public virtual bool ListsMembers => true;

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
            Application.Break(Instance.System);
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
}
