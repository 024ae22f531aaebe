using System.Formats.Asn1;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Unicode;
using ActorEtcd.Host.Client.Grpc;

namespace ActorEtcd.Host.Client.Tls;

/// <summary>A client whose certificate was accepted.</summary>
internal sealed class VerifiedClient(string commonName) : IVerifiedClient
{
    private const string CommonNameOid = "2.5.4.3";

    public string CommonName => commonName;

    /// <summary>Null if the certificate has no common name. Of several, the last one counts, as in Go's x509.</summary>
    public static VerifiedClient? Of(X509Certificate2 certificate)
    {
        try
        {
            return LastCommonName(certificate.SubjectName.RawData) is { Length: > 0 } name ? new VerifiedClient(name) : null;
        }
        catch (AsnContentException)
        {
            return null;
        }
    }

    // X500DistinguishedName cannot read a part of a name that has several attributes.
    private static string? LastCommonName(byte[] subject)
    {
        string? name = null;
        for (var parts = new AsnReader(subject, AsnEncodingRules.DER).ReadSequence(); parts.HasData;)
        {
            for (var attributes = parts.ReadSetOf(skipSortOrderValidation: true); attributes.HasData;)
            {
                var attribute = attributes.ReadSequence();
                if (attribute.ReadObjectIdentifier() == CommonNameOid)
                {
                    name = TextOf(attribute.PeekTag(), attribute.PeekContentBytes().Span);
                }
            }
        }

        return name;
    }

    // AsnReader would refuse the star that CAs put into a PrintableString.
    private static string? TextOf(Asn1Tag tag, ReadOnlySpan<byte> bytes) => tag.TagClass != TagClass.Universal ? null : (UniversalTagNumber)tag.TagValue switch
    {
        UniversalTagNumber.UTF8String or UniversalTagNumber.PrintableString or UniversalTagNumber.IA5String or UniversalTagNumber.NumericString
            or UniversalTagNumber.T61String when Utf8.IsValid(bytes) => Encoding.UTF8.GetString(bytes),
        UniversalTagNumber.T61String => Encoding.Latin1.GetString(bytes),
        UniversalTagNumber.BMPString => Encoding.BigEndianUnicode.GetString(bytes),
        _ => null,
    };
}
