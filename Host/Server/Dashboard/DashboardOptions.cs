using ActorEtcd.Host.Client.EtcdClient;

namespace ActorEtcd.Host.Server.Dashboard;

/// <summary>Which cluster a dashboard shows, and how it reaches the members.</summary>
internal sealed record DashboardOptions
{
    /// <summary>The cluster's endpoints. Empty when a member serves the dashboard, because it already knows the other members.</summary>
    public IReadOnlyList<ClientEndpoint> Endpoints { get; init; } = [];

    /// <summary>Set when the dashboard is served by a member.</summary>
    public LocalMember? Local { get; init; }

    /// <summary>TLS settings for connections to members; null uses the system defaults.</summary>
    public ClientTls? Tls { get; init; }

    /// <summary>Credentials for viewers who have not signed in; null leaves them anonymous.</summary>
    public (string Name, string Password)? User { get; init; }
}
