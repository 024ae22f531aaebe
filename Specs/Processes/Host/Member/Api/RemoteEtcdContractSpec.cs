using ActorEtcd.Specs.Host.Member.Api;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Member.Api;

[Collection(nameof(ServerStore.OwnServer))]
public sealed class EtcdContractOfRemoteServerSpec(ServerStore.OwnServer store) : EtcdContract(store);

[Collection(nameof(ServerStore.EtcdServer))]
public sealed class EtcdContractOfRemoteEtcdSpec(ServerStore.EtcdServer store) : EtcdContract(store);
