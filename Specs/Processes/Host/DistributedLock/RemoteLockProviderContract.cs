using ActorEtcd.Specs.Host.DistributedLock;
using ActorEtcd.Specs.Processes.Host.Member.Api;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.DistributedLock;

[Collection(nameof(ServerStore.OwnServer))]
public sealed class LockProviderOfRemoteServerSpec(ServerStore.OwnServer store) : LockProviderContract(store);

[Collection(nameof(ServerStore.EtcdServer))]
public sealed class LockProviderOfRemoteEtcdSpec(ServerStore.EtcdServer store) : LockProviderContract(store);
