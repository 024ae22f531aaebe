namespace ActorEtcd.Host.Client.Grpc;

/// <summary>
/// A feature of connections whose client was verified by its certificate: TLS with <c>--client-cert-auth</c> sets it. Calls
/// from the JSON gateway never have it, since their certificate would be the gateway's.
/// </summary>
internal interface IVerifiedClient
{
    /// <summary>The subject's common name, which is the client's user name.</summary>
    string CommonName { get; }
}
