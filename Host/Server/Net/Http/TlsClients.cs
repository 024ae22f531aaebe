using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.Tls;
using ActorEtcd.Host.Server.Api.Grpc;
using ActorEtcd.Host.Server.Net.Polling;
using ActorEtcd.Host.Server.Net.Tls;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using Microsoft.AspNetCore.Server.Kestrel.Https;

namespace ActorEtcd.Host.Server.Net.Http;

/// <summary>TLS handshakes on client listeners.</summary>
internal static class TlsClients
{
    /// <summary>Performs the handshake and attaches a verified client's common name to the connection.</summary>
    public static void Use(ListenOptions listen, TlsServer tls, TimeSpan handshakeTimeout)
    {
        listen.Use((connection, next) =>
        {
            ConnectionAddress.Current = connection.RemoteEndPoint;
            tls.ExpectHandshake();
            return next();
        });
        listen.UseHttps(new TlsHandshakeCallbackOptions
        {
            OnConnection = _ => ValueTask.FromResult(tls.OptionsForHandshake()),
            HandshakeTimeout = handshakeTimeout,
        });
        listen.Use((connection, next) =>
        {
            TlsServer.EndHandshake();
            ConnectionAddress.Current = null;
            if (tls.AuthenticatesUsers
                && connection.Features.Get<ITlsConnectionFeature>()?.ClientCertificate is { } certificate)
            {
                if (VerifiedClient.Of(certificate) is { } client)
                {
                    connection.Features.Set<IVerifiedClient>(client);
                }
                else
                {
                    connection.Features.Set(new ClientKey(certificate.GetPublicKey()));
                }
            }

            if (connection is PolledConnection polled && !SpeaksHttp2(connection))
            {
                polled.ContinueWithPipes();
            }

            return next();
        });
    }

    public static bool SpeaksHttp2(ConnectionContext connection)
        => connection.Features.Get<ITlsApplicationProtocolFeature>()?.ApplicationProtocol.Span.SequenceEqual("h2"u8) == true;
}
