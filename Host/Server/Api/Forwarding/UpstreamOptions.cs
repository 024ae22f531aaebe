using ActorEtcd.Host.Client.EtcdClient;

namespace ActorEtcd.Host.Server.Api.Forwarding;

/// <summary>How to connect to the members that calls are forwarded to.</summary>
internal record UpstreamOptions
{
    public required IReadOnlyList<ClientEndpoint> Endpoints { get; init; }

    /// <summary>Null: endpoints without a scheme are reached in clear text.</summary>
    public ClientTls? Tls { get; init; }

    public int SendBytesMax { get; init; } = 1536 * 1024;

    public int ReceiveBytesMax { get; init; } = int.MaxValue;

    /// <summary>Zero for never.</summary>
    public TimeSpan DialKeepAliveTime { get; init; }

    public TimeSpan DialKeepAliveTimeout { get; init; } = TimeSpan.FromSeconds(20);

    public bool PermitWithoutStream { get; init; }

    /// <summary>Whether reads are retried at a standby that is still copying its source.</summary>
    public bool WaitsForStandby { get; init; } = true;
}
