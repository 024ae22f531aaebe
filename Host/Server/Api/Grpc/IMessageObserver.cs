namespace ActorEtcd.Host.Server.Api.Grpc;

/// <summary>Called for every message of every call, on the hot path and from any thread.</summary>
internal interface IMessageObserver
{
    /// <summary>The message is in <see cref="GrpcCall.Request"/>.</summary>
    void Received(GrpcCall call);

    void Sent(GrpcCall call, long bytes);
}
