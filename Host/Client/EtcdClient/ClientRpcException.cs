using ActorEtcd.Host.Client.Grpc;

namespace ActorEtcd.Host.Client.EtcdClient;

/// <summary>A failed call, with etcdctl's error text.</summary>
internal sealed class ClientRpcException : Exception
{
    public const string DeadlineText = "context deadline exceeded";

    public ClientRpcException(StatusCode code, string detail)
        : base(TextOf(code, detail))
    {
        Code = code;
        Detail = detail;
    }

    public StatusCode Code { get; }

    public string Detail { get; }

    /// <summary>Whether the call is safe to repeat and may then succeed.</summary>
    public bool IsTransient { get; init; }

    /// <summary>Why no endpoint could be reached; the message only says that the time ran out, as etcd's client does.</summary>
    public string? Cause { get; init; }

    public bool Is(GrpcStatus status) => Detail == status.Message;

    // As in etcd's client library, etcd's own errors print only their text; others are prefixed with the status code.
    private static string TextOf(StatusCode code, string detail)
    {
        bool isEtcds = detail.StartsWith("etcdserver: ", StringComparison.Ordinal)
            && detail != "etcdserver: unknown method";
        return isEtcds || detail is DeadlineText or "context canceled"
            ? detail
            : $"rpc error: code = {code} desc = {detail}";
    }
}
