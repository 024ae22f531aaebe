using ActorEtcd.Host.Client.Grpc;

namespace ActorEtcd.Host.Client.GrpcClient;

/// <summary>A call that did not end with OK: the code and the text that the server (or the transport) gave.</summary>
internal sealed class GrpcCallException : Exception
{
    public GrpcCallException(StatusCode code, string detail, Exception? inner = null)
        : base($"{code}: {detail}", inner)
    {
        Code = code;
        Detail = detail;
    }

    public StatusCode Code { get; }

    /// <summary>The decoded grpc-message, exactly as the server sent it.</summary>
    public string Detail { get; }

    /// <summary>Whether no server can have processed the call, so that even a write may be retried.</summary>
    public bool IsUnprocessed { get; init; }
}
