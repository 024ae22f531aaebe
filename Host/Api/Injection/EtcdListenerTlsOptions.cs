#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Client;

/// <summary>
/// TLS for an embedded node's <c>https</c> peer URLs or client URLs. Needs the package ActorEtcd.Server. The files are PEM, and a renewed
/// certificate takes effect without a restart.
/// </summary>
public sealed class EtcdListenerTlsOptions
{
    /// <summary>The node's certificate, followed by its intermediates. Required.</summary>
    public string? CertFile { get; set; }

    /// <summary>The certificate's private key. Required.</summary>
    public string? KeyFile { get; set; }

    /// <summary>
    /// The trusted CAs. If set, every caller must present a certificate that one of them issued; otherwise anyone may connect. It implies
    /// <c>client-cert-auth</c>: with auth enabled, a client's common name is its user.
    /// </summary>
    public string? TrustedCaFile { get; set; }

    /// <summary>A certificate revocation list. Needs <see cref="TrustedCaFile"/>.</summary>
    public string? RevocationListFile { get; set; }

    /// <summary>If not empty, a caller's certificate must be valid for one of these hosts. Needs <see cref="TrustedCaFile"/>.</summary>
    public IList<string> AllowedHostnames { get; } = [];
}
