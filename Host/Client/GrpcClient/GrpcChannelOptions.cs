using System.Net.Security;

namespace ActorEtcd.Host.Client.GrpcClient;

/// <summary>The options of a <see cref="GrpcChannel"/>.</summary>
internal sealed record GrpcChannelOptions
{
    public static readonly GrpcChannelOptions Default = new();

    /// <summary>How long TCP connect plus the server's first SETTINGS may take.</summary>
    public TimeSpan ConnectTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Run continuations on the connection's reader, and batch what they send. This is the cheapest mode, but a blocking continuation
    /// stalls the connection. For load generators.
    /// </summary>
    public bool InlineContinuations { get; init; }

    /// <summary>Bytes of one streaming call that may wait unread before the server has to pause that stream.</summary>
    public int StreamWindowBytes { get; init; } = 4 << 20;

    /// <summary>Largest response message; a larger one fails its call with ResourceExhausted.</summary>
    public int ResponseBytesMax { get; init; } = int.MaxValue;

    public ResponseMemory Memory { get; init; } = ResponseMemory.Unbounded;

    /// <summary>
    /// Make unary calls synchronously on the caller's thread, which saves short-lived programs the start-up cost of asynchronous
    /// sockets.
    /// </summary>
    public bool IsBlocking { get; init; }

    /// <summary>Idle time with open calls after which the server is pinged. Ignored on a blocking channel.</summary>
    public TimeSpan KeepAliveTime { get; init; } = Timeout.InfiniteTimeSpan;

    /// <summary>How long to wait for any data after that ping before the connection counts as lost. As in grpc-go, zero selects the default.</summary>
    public TimeSpan KeepAliveTimeout { get => field > TimeSpan.Zero ? field : TimeSpan.FromSeconds(20); init; }

    /// <summary>Whether to send keepalive pings while no call is open.</summary>
    public bool KeepAliveWithoutCalls { get; init; }

    /// <summary>
    /// Send a bandwidth-delay probe for each batch of responses, as grpc-go does. It costs the server a ping and two window updates per
    /// batch. For load generators.
    /// </summary>
    public bool ProbesBandwidth { get; init; }

    /// <summary>Called once when the connection has closed, for whatever reason.</summary>
    public Action? OnClosed { get; init; }

    /// <summary>Null: the connection is in clear text.</summary>
    public SslClientAuthenticationOptions? Tls { get; init; }

    /// <summary>Headers added to every call of the channel, such as an authentication token.</summary>
    public IReadOnlyList<KeyValuePair<string, string>> Metadata { get; init; } = [];
}
