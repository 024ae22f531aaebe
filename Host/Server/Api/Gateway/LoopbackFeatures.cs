using System.IO.Pipelines;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace ActorEtcd.Host.Server.Api.Gateway;

/// <summary>Presents a pair of pipes as the HTTP features of an in-process call.</summary>
internal sealed class LoopbackFeatures(PipeReader request, PipeWriter response, CancellationToken aborted)
    : IRequestBodyPipeFeature, IHttpResponseBodyFeature, IHttpRequestLifetimeFeature, IHttpResponseTrailersFeature
{
    public PipeReader Reader => request;

    public PipeWriter Writer => response;

    public Stream Stream => response.AsStream(leaveOpen: true);

    public CancellationToken RequestAborted { get; set; } = aborted;

    public IHeaderDictionary Trailers { get; set; } = new HeaderDictionary();

    public void Abort()
    {
        // The outer HTTP request controls the call's lifetime.
    }

    public void DisableBuffering()
    {
        // Flushed data is readable immediately, so there is no buffering to disable.
    }

    public Task StartAsync(CancellationToken cancellationToken = default) => Task.CompletedTask;

    public Task SendFileAsync(string path, long offset, long? count, CancellationToken cancellationToken = default)
        => throw new NotSupportedException("a gRPC call cannot send files");

    public Task CompleteAsync() => Task.CompletedTask;
}
