using System.Net;
using ActorEtcd.Host.Server.Net.Tls;

namespace ActorEtcd.Host.Server.Net.Http;

/// <summary>
/// A listen address, in clear text if <paramref name="Tls"/> is null. Clear text and TLS may share an address: the first byte of
/// a connection selects the protocol.
/// </summary>
internal sealed record ListenEndPoint(EndPoint Address, TlsServer? Tls = null);
