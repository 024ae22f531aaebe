namespace ActorEtcd.Host.Server.Net.Http;

/// <summary>Serves a plain HTTP request.</summary>
internal delegate ValueTask HttpHandler(HttpCall call);
