namespace ActorEtcd.Host.Server.Api.Grpc;

/// <summary>
/// Serves a call. One of a quick service runs on the connection's thread until it must wait. The call object is reused after the task has
/// ended: nothing may keep it.
/// </summary>
internal delegate ValueTask GrpcHandler(GrpcCall call);
