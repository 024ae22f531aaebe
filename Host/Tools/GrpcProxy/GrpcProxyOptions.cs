using System.Net;
using ActorEtcd.Host.Client.Tls;
using ActorEtcd.Host.Server.Api.Forwarding;

namespace ActorEtcd.Host.Tools.GrpcProxy;

/// <summary>The gRPC proxy's configuration (etcd: the flags of <c>grpc-proxy start</c>).</summary>
internal sealed record GrpcProxyOptions : UpstreamOptions
{
    public required IPEndPoint Listen { get; init; }

    /// <summary>TLS files for the client listener; null for plaintext.</summary>
    public TlsFiles? ListenTls { get; init; }

    /// <summary>An additional metrics listener; if null, metrics are served only on the client listener.</summary>
    public IPEndPoint? MetricsListen { get; init; }

    public bool MetricsOverTls { get; init; }

    /// <summary>The URL advertised to clients. If empty, <c>MemberList</c> returns the cluster's members.</summary>
    public required string AdvertiseClientUrl { get; init; }

    /// <summary>The key prefix under which proxies register; empty disables registration.</summary>
    public string ResolverPrefix { get; init; } = "";

    public int ResolverTtlSeconds { get; init; }

    public string Namespace { get; init; } = "";

    /// <summary>
    /// The prefix, within the namespace, of the leasing keys that record ownership of cached keys; empty disables leasing.
    /// </summary>
    public string LeasingPrefix { get; init; } = "";

    /// <summary>The leasing session's TTL, which bounds how long writers wait for a key whose owner has failed.</summary>
    public TimeSpan LeasingTimeToLive { get; init; } = TimeSpan.FromSeconds(60);

    public bool OrdersSerializableReads { get; init; }

    /// <summary>The interval for refreshing endpoints from the member list; zero disables it.</summary>
    public TimeSpan AutoSyncInterval { get; init; }

    public TimeSpan KeepAliveMinTime { get; init; } = TimeSpan.FromSeconds(5);

    public TimeSpan KeepAliveInterval { get; init; } = TimeSpan.FromHours(2);

    public TimeSpan KeepAliveTimeout { get; init; } = TimeSpan.FromSeconds(20);

    public uint MaxConcurrentStreams { get; init; } = uint.MaxValue;

    public bool ServesProfiles { get; init; }

    public bool LogsCalls { get; init; }
}
