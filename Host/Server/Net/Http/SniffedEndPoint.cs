using System.Net;

namespace ActorEtcd.Host.Server.Net.Http;

/// <summary>The connections of one port that speak one protocol; Kestrel sees it as an address.</summary>
internal sealed class SniffedEndPoint(ClientPort port, SniffedProtocol protocol) : EndPoint
{
    public ClientPort Port { get; } = port;

    public SniffedProtocol Protocol { get; } = protocol;

    public override string ToString() => $"{Port.EndPoint}";
}
