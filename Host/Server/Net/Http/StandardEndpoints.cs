using System.Buffers;
using System.IO.Compression;
using ActorEtcd.Host.Member.Routes;
using ActorEtcd.Host.Server.Observability.Metrics;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;

namespace ActorEtcd.Host.Server.Net.Http;

/// <summary>The plain HTTP paths of every etcd server.</summary>
internal static class StandardEndpoints
{
    public static HttpRouter MapStandard(this HttpRouter router, IServerInfo info, MetricRegistry registry)
    {
        router.MapGet(HttpRoutes.Version, call => VersionEndpoint.ServeAsync(call, info));
        return router.MapProbes(info, registry);
    }

    /// <summary>Maps the metrics and health endpoints.</summary>
    public static HttpRouter MapProbes(this HttpRouter router, IServerInfo info, MetricRegistry registry)
    {
        router.MapGet(HttpRoutes.Health, new HealthEndpoint(info, registry).ServeAsync);
        router.Map(HttpRoutes.Metrics, call => ServeMetrics(call, registry));
        ProbeEndpoint.Live(info, registry).Map(router);
        ProbeEndpoint.Ready(info, registry).Map(router);
        return router;
    }

    internal static ValueTask ServeMetrics(HttpCall call, MetricRegistry registry)
    {
        var buffer = new ArrayBufferWriter<byte>(64 * 1024);
        registry.WriteTo(buffer);
        call.ResponseHeaders.Vary = HeaderNames.AcceptEncoding;
        if (!AcceptsGzip(call))
        {
            return call.RespondAsync(StatusCodes.Status200OK, MetricRegistry.ContentType, buffer.WrittenMemory);
        }

        using var compressed = new MemoryStream();
        using (var gzip = new GZipStream(compressed, CompressionLevel.Fastest, leaveOpen: true))
        {
            gzip.Write(buffer.WrittenSpan);
        }

        call.ResponseHeaders.ContentEncoding = "gzip";
        return call.RespondAsync(StatusCodes.Status200OK, MetricRegistry.ContentType, compressed.ToArray());
    }

    private static bool AcceptsGzip(HttpCall call)
        => StringWithQualityHeaderValue.TryParseList(call.RequestHeaders.AcceptEncoding, out var encodings)
            && encodings.Any(static encoding => encoding.Value.Equals("gzip", StringComparison.OrdinalIgnoreCase) && encoding.Quality is not 0);
}
