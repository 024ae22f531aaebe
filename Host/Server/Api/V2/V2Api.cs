using ActorEtcd.Client;
using ActorEtcd.Host.Member.Routes;
using ActorEtcd.Host.Server.Net.Http;
using ActorEtcd.Host.Server.Observability.Metrics;

namespace ActorEtcd.Host.Server.Api.V2;

/// <summary>etcd's v2 HTTP API, served on the client listeners. Its keys, users and permissions are separate from v3's.</summary>
internal static class V2Api
{
    /// <param name="router">The router to add the v2 paths to.</param>
    /// <param name="node">The local node.</param>
    /// <param name="name">This member's name.</param>
    /// <param name="users">The v2 users and roles.</param>
    /// <param name="access">Authorizes requests for keys.</param>
    /// <param name="registry">The registry for v2 metrics.</param>
    /// <param name="peers">Peer traffic statistics.</param>
    /// <param name="stopping">Closes open watches when cancelled.</param>
    public static HttpRouter MapV2(
        this HttpRouter router,
        EtcdNode node,
        string name,
        V2AuthStore users,
        V2Access access,
        MetricRegistry registry,
        V2PeerStats peers,
        CancellationToken stopping)
    {
        var time = TimeProvider.System;
        var keys = new V2KeysEndpoint(node, access, new V2Metrics(registry, node), time, stopping);
        router.Map(HttpRoutes.V2Keys, keys.ServeAsync).Map(HttpRoutes.V2Keys.Below(string.Empty), keys.ServeAsync);
        new V2MembersEndpoint(node, time).Map(router);
        new V2StatsEndpoint(node, name, peers, time).Map(router);
        new V2AuthEndpoint(node, users, access).Map(router);
        return router;
    }
}
