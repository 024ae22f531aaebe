namespace ActorEtcd.Host.Client.Grpc;

/// <summary>
/// Ends a call with a status. <c>GrpcCall.Fail</c> does the same without the cost of a throw.
/// </summary>
internal sealed class GrpcStatusException(GrpcStatus status) : Exception(status.Message)
{
    public GrpcStatusException(StatusCode code, string message)
        : this(new GrpcStatus(code, message))
    {
    }

    public GrpcStatus Status { get; } = status;
}
