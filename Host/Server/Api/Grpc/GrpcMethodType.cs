namespace ActorEtcd.Host.Server.Api.Grpc;

/// <summary>Which sides of a call stream.</summary>
internal enum GrpcMethodType
{
    Unary,
    ClientStream,
    ServerStream,
    BidiStream,
}
