namespace ActorEtcd.Host.Tools.Init;

/// <summary>The names that go with the client CA, or with the peer CA.</summary>
internal sealed record TrustKind(string Label, string Name, string ListFile, string ListSetting)
{
    public static TrustKind Client { get; } = new("client", "ca", "revoked.crl", "CLIENT_CRL_FILE");

    public static TrustKind Peer { get; } = new("peer", "peer-ca", "peer-revoked.crl", "PEER_CRL_FILE");

    public static IReadOnlyList<TrustKind> Both { get; } = [Client, Peer];

    public string Bundle => $"{Name}.pem";

    public string KeyFile => $"{Name}-key.pem";

    public static TrustKind Of(CertificateFile certificate) => certificate.Kind == "peer" ? Peer : Client;
}
