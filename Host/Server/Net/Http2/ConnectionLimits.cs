namespace ActorEtcd.Host.Server.Net.Http2;

/// <summary>The limits and keepalive settings of one connection.</summary>
/// <param name="StreamsMax">The maximum number of concurrent streams.</param>
/// <param name="PingMinTime">The shortest time between two pings of a client; zero for gRPC's own default.</param>
/// <param name="PingInterval">Idle time after which the server pings the client; infinite disables it.</param>
/// <param name="PingTimeout">The timeout for the ping's acknowledgement; zero or infinite disables pings.</param>
internal sealed record ConnectionLimits(uint StreamsMax, TimeSpan PingMinTime, TimeSpan PingInterval, TimeSpan PingTimeout)
{
    /// <summary>Whether <see cref="ClientPings"/> applies.</summary>
    public bool EnforcesPingPolicy { get; init; } = true;
}
