namespace ActorEtcd.Host.Client.Tls;

/// <summary>What a certificate is presented for.</summary>
internal enum CertificateUse
{
    /// <summary>Client authentication.</summary>
    Client,

    /// <summary>Server authentication.</summary>
    Server,
}
