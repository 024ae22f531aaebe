namespace ActorEtcd.Host.Server.Net.Http2;

/// <summary>Handles HTTP/2 requests.</summary>
internal interface IRequestHandler
{
    /// <summary>Handles a request. The response is complete when the task completes.</summary>
    Task ServeAsync(ServerStream request);
}
