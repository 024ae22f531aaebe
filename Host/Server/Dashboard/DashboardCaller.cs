using ActorEtcd.Host.Server.Net.Http;
using Microsoft.AspNetCore.Http.Features;

namespace ActorEtcd.Host.Server.Dashboard;

/// <summary>The viewer that the dashboard makes a call for.</summary>
/// <param name="Token">The viewer's auth token, or an empty string if the viewer is not signed in.</param>
/// <param name="Connection">Gives the audit trail the viewer's address. It carries no certificate.</param>
internal sealed record DashboardCaller(string Token, IHttpConnectionFeature? Connection)
{
    private const string Bearer = "Bearer ";

    public static DashboardCaller Anonymous { get; } = new(string.Empty, Connection: null);

    /// <summary>Whether a member without a leader refuses the calls at once.</summary>
    public bool NeedsLeader { get; init; }

    public static DashboardCaller Of(HttpCall viewer)
    {
        var text = viewer.RequestHeaders.Authorization.ToString();
        return new(text.StartsWith(Bearer, StringComparison.OrdinalIgnoreCase) ? text[Bearer.Length..] : text, viewer.Connection);
    }
}
