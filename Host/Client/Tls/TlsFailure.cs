using System.Security.Authentication;

namespace ActorEtcd.Host.Client.Tls;

/// <summary>Translates OpenSSL's handshake errors into Go's wording, which etcd's users search for.</summary>
internal static class TlsFailure
{
    // A fragment of an OpenSSL or .NET message, and Go's equivalent.
    private static readonly (string Sign, string Text)[] Known =
    [
        ("alert bad certificate", "remote error: tls: bad certificate"),
        ("alert unknown ca", "remote error: tls: unknown certificate authority"),
        ("alert certificate unknown", "remote error: tls: unknown certificate"),
        ("alert certificate expired", "remote error: tls: expired certificate"),
        ("alert certificate required", "remote error: tls: certificate required"),
        ("alert handshake failure", "remote error: tls: handshake failure"),
        ("did not return a certificate", "tls: client didn't provide a certificate"),
        ("http request", "tls: first record does not look like a TLS handshake"),
        ("wrong version number", "tls: first record does not look like a TLS handshake"),
        ("frame type", "tls: first record does not look like a TLS handshake"),
        ("cannot determine the frame size", "tls: first record does not look like a TLS handshake"),
        ("unexpected EOF", "EOF"),
    ];

    // TlsServer has already logged these with their reason.
    private static readonly string[] VerificationFailures = ["RemoteCertificateValidationCallback", "RemoteCertificateNotAvailable", "certificate verify failed"];

    public static bool IsReported(Exception error)
    {
        for (Exception? at = error; at is not null; at = at.InnerException)
        {
            if (VerificationFailures.Any(sign => at.Message.Contains(sign, StringComparison.Ordinal)))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Whether one side has refused the other's certificate or protocol, rather than hung up.</summary>
    public static bool IsRefusal(string reason)
        => reason.Contains("tls: ", StringComparison.Ordinal) || reason.Contains("x509: ", StringComparison.Ordinal);

    /// <summary>Whether either side has found a certificate expired or not yet valid.</summary>
    public static bool IsAboutDates(string reason) =>
        reason.Contains("x509: certificate has expired or is not yet valid", StringComparison.Ordinal)
        || reason.Contains("remote error: tls: expired certificate", StringComparison.Ordinal);

    /// <summary>Whether this side has refused a certificate that begins after the time of its own clock.</summary>
    public static bool IsNotYetValid(string reason) => reason.Contains("Z is before ", StringComparison.Ordinal);

    /// <summary>Any failure of TLS itself begins like Go's, so that it counts as a refusal.</summary>
    public static string TextOf(Exception error)
    {
        var cause = error.GetBaseException();
        var lacksGoWording = error is AuthenticationException && cause is not TlsRefusedException;
        return KnownTextOf(error) ?? (lacksGoWording ? "tls: " : "") + cause.Message;
    }

    /// <summary>The message of any failure. That of a failed handshake only refers to an inner one.</summary>
    public static string ReasonOf(Exception error)
    {
        var isOfHandshake = error is AuthenticationException || error.InnerException is AuthenticationException;
        return KnownTextOf(error) ?? (isOfHandshake ? error.GetBaseException() : error).Message;
    }

    /// <summary>Null if the error has no Go equivalent.</summary>
    public static string? KnownTextOf(Exception error)
    {
        for (Exception? at = error; at is not null; at = at.InnerException)
        {
            foreach (var (sign, text) in Known)
            {
                if (at.Message.Contains(sign, StringComparison.OrdinalIgnoreCase))
                {
                    return text;
                }
            }
        }

        return null;
    }
}
