using ActorEtcd.Specs.Host.ServiceDiscovery;
using ActorEtcd.Specs.Processes.Host.Member.Api;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.ServiceDiscovery;

[Collection(nameof(ServerStore.OwnServer))]
public sealed class RegistrationOfRemoteServerSpec(ServerStore.OwnServer store) : RegistrationContract(store);

[Collection(nameof(ServerStore.EtcdServer))]
public sealed class RegistrationOfRemoteEtcdSpec(ServerStore.EtcdServer store) : RegistrationContract(store);
