using ActorEtcd.Host.Protos.Etcdserverpb;

namespace ActorEtcd.Host.Tools.Restore.Undo;

/// <summary>Reads from the running cluster.</summary>
/// <exception cref="ActorEtcd.Host.Client.EtcdClient.ClientRpcException">The cluster refused, or did not respond.</exception>
internal delegate Task<RangeResponse> RangeReader(RangeRequest request);
