using System.Net;
using Microsoft.AspNetCore.Connections;

namespace ActorEtcd.Host.Server.Net.Http;

/// <summary>Gives Kestrel the listeners of ports that are already bound. Other addresses go to the default socket transport.</summary>
internal sealed class ClientListenerTransport : IConnectionListenerFactory, IConnectionListenerFactorySelector
{
    public bool CanBind(EndPoint endpoint) => endpoint is SniffedEndPoint;

    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        var sniffed = (SniffedEndPoint)endpoint;
        return new ValueTask<IConnectionListener>(sniffed.Port.ListenerOf(sniffed.Protocol));
    }
}
