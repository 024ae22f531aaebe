using System.Security.Authentication;

namespace ActorEtcd.Host.Client.Tls;

/// <summary>The peer's certificate was rejected. The message gives the reason in etcd's wording.</summary>
internal sealed class TlsRefusedException(string reason) : AuthenticationException(reason);
