using System.Text;
using ActorEtcd.Host.Server.Net.Budgets;
using ActorEtcd.Host.Server.Net.Http2;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Net.Http.Headers;

namespace ActorEtcd.Host.Server.Net.Http;

/// <summary>Kestrel's settings. Header sizes and deadlines are as for HTTP/2; otherwise it limits no more than etcd does.</summary>
internal static class KestrelSettings
{
    private const int ResponseBufferBytes = 256 * 1024;
    private const int BodyBytesPerSecondMin = 4096;

    private static readonly TimeSpan IdleMax = TimeSpan.FromDays(3650);

    public static void Apply(KestrelServerOptions settings, ClientListenerOptions options)
    {
        settings.AddServerHeader = false;

        // The host in an absolute request target overrides the Host header.
        settings.AllowHostHeaderOverride = true;

        // Kestrel's own decoding refuses a value that is not UTF-8; this one replaces such bytes.
        settings.RequestHeaderEncodingSelector = static name
            => name.Equals(HeaderNames.ContentLength, StringComparison.OrdinalIgnoreCase) ? null : Encoding.UTF8;
        KestrelServerLimits limits = settings.Limits;
        limits.MaxRequestBodySize = null;
        limits.MinRequestBodyDataRate = new MinDataRate(BodyBytesPerSecondMin, TimeSpan.FromSeconds(ClientDeadlines.Normal.Request));

        // MeteredTransport enforces the deadline for responses.
        limits.MinResponseDataRate = null;
        limits.MaxRequestHeadersTotalSize = RequestHeadReader.FieldBytesMax;
        limits.MaxResponseBufferSize = ResponseBufferBytes;

        // An idle client connection stays open until the client, or a failed ping, ends it. Kestrel adds the timeout to its
        // clock: an infinite one overflows, and then every connection that is idle at the next second's tick is closed.
        limits.KeepAliveTimeout = IdleMax;
    }

    public static void Listen(KestrelServerOptions settings, ClientListenerOptions options, ClientPort port, Http2Server http2, ListenerDrain drain)
    {
        if (port.ServesClearText)
        {
            settings.Listen(port.Http1.EndPoint, listen =>
            {
                listen.Protocols = HttpProtocols.Http1;
                drain.Track(listen);
                MeteredTransport.Use(listen);
            });
            settings.Listen(port.Http2.EndPoint, listen =>
            {
                listen.Protocols = HttpProtocols.Http2;
                drain.Track(listen);
                http2.Use(listen);
            });
        }

        if (port.Tls is { } tls)
        {
            settings.Listen(port.Secure.EndPoint, listen =>
            {
                listen.Protocols = HttpProtocols.Http1AndHttp2;
                drain.Track(listen);
                TlsClients.Use(listen, tls, options.TlsHandshakeTimeout);
                http2.Use(listen, TlsClients.SpeaksHttp2);
                MeteredTransport.Use(listen);
            });
        }
    }
}
