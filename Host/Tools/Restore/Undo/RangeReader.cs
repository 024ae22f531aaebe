using ActorEtcd.Host.Protos.Etcdserverpb;

namespace ActorEtcd.Host.Restore;

/// <summary>Reads from the running cluster.</summary>
/// <exception cref="EtcdClient.ClientRpcException">The cluster refused, or did not respond.</exception>
internal delegate Task<RangeResponse> RangeReader(RangeRequest request);
