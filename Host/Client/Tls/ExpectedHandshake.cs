using System.Security.Cryptography.X509Certificates;
using ActorEtcd.Host.Client.Tls.Platform;

namespace ActorEtcd.Host.Client.Tls;

/// <summary>The hooks that <see cref="OpenSslHandshake"/> applies to one handshake.</summary>
internal sealed class ExpectedHandshake
{
    /// <summary>Whether a refusal for dates gets its own alert. etcd's clients send none.</summary>
    public bool ReportsDates { get; init; }

    /// <summary>Whether a server that verifies clients resumes no session, although its options allow that.</summary>
    public bool ForbidsResumption { get; init; }

    private byte[]? _accepted;

    public bool HasBegun { get; set; }

    /// <summary>Presented instead of the certificate that .NET was given, if not null.</summary>
    public Ed25519Certificate? Certificate { get; set; }

    /// <summary>
    /// Verifies the peer's certificate and intermediates during the handshake, so that a rejected peer gets an alert. Null if none is
    /// required or only .NET verifies it.
    /// </summary>
    public Func<X509Certificate2, X509Certificate2Collection, bool>? Others { get; init; }

    /// <summary>Why the peer's certificate was rejected; null if it was not.</summary>
    public TlsRefusedException? Refusal { get; private set; }

    public bool Accepts(X509Certificate2 presented, X509Certificate2Collection sent)
    {
        try
        {
            if (Others?.Invoke(presented, sent) != true)
            {
                return false;
            }
        }
        catch (TlsRefusedException refusal)
        {
            Refusal = refusal;
            return false;
        }

        _accepted = presented.RawData;
        return true;
    }

    /// <summary>Whether the certificate was already verified in this handshake.</summary>
    public bool HasAccepted(X509Certificate? presented)
        => _accepted is not null && presented is X509Certificate2 one && one.RawDataMemory.Span.SequenceEqual(_accepted);
}
