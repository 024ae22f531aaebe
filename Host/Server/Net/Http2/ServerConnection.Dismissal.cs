using System.Net;
using ActorEtcd.Host.Client.Http2;
using Microsoft.AspNetCore.Http.Features;

namespace ActorEtcd.Host.Server.Net.Http2;

/// <content>Sends one client to another server, and keeps it there; see <see cref="DismissedClients"/>.</content>
internal sealed partial class ServerConnection
{
    private uint? _settingsHash;

    /// <summary>Nothing is sent until the client's SETTINGS show that it was not dismissed.</summary>
    private volatile bool _isScreening;

    public DismissedClients? Dismissed { get; init; }

    private IPAddress? Address => Client.Get<IHttpConnectionFeature>()?.RemoteIpAddress;

    /// <param name="unprocessed">It is refused behind the GOAWAY, so that its retry takes a new connection.</param>
    public void Dismiss(Func<bool> causeLasts, ServerStream? unprocessed)
    {
        Dismissed?.Add(Address, _settingsHash.GetValueOrDefault(), causeLasts);
        Drain();
        if (unprocessed is not null)
        {
            Reset(unprocessed, Frames.ErrorRefusedStream);
        }
    }

    private void Screen(ReadOnlySpan<byte> settings)
    {
        _settingsHash ??= Crc32C.Compute(settings);
        if (_isScreening && Dismissed!.TryRefuse(Address, _settingsHash.Value))
        {
            throw new IOException("the client was dismissed");
        }

        _isScreening = false;
    }
}
