using System.Net;

namespace ActorEtcd.Host.Member.Transport;

/// <summary>A peer listener's address and whether it uses TLS.</summary>
internal sealed record PeerListenEndPoint(EndPoint EndPoint, bool IsTls);
