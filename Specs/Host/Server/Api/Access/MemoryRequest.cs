using System.IO.Pipelines;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Server.Api.Gateway;
using Microsoft.AspNetCore.Http.Features;

namespace ActorEtcd.Specs.Host.Server.Api.Access;

/// <summary>A request without a connection.</summary>
internal static class MemoryRequest
{
    /// <param name="caller">"name:password", "CN=name" for a certificate, or the whole Authorization header.</param>
    public static FeatureCollection Of(string? caller, string method = "PUT", PipeReader? body = null)
    {
        var pipes = new LoopbackFeatures(body ?? PipeReader.Create(Stream.Null), new Pipe().Writer, default);
        var (features, request) = (new FeatureCollection(), new HttpRequestFeature { Method = method });
        features.Set<IHttpRequestFeature>(request);
        features.Set<IHttpResponseFeature>(new HttpResponseFeature());
        features.Set<IHttpResponseBodyFeature>(pipes);
        features.Set<IRequestBodyPipeFeature>(pipes);
        features.Set<IHttpRequestLifetimeFeature>(pipes);
        if (caller is ['C', 'N', '=', .. var name])
        {
            features.Set<IVerifiedClient>(new Certificate(name));
        }
        else if (caller is not null)
        {
            request.Headers.Authorization = caller.Contains(':') ? GuardedMember.Basic(caller) : caller;
        }

        return features;
    }

    private sealed record Certificate(string CommonName) : IVerifiedClient;
}
