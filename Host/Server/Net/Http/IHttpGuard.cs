using ActorEtcd.Host.Member.Routes;

namespace ActorEtcd.Host.Server.Net.Http;

/// <summary>Adds access checks to HTTP routes as they are registered.</summary>
internal interface IHttpGuard
{
    /// <summary>Wraps a handler so that it serves only permitted calls.</summary>
    HttpHandler Wrap(Route route, HttpHandler handler);
}
