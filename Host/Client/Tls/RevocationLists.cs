using System.Formats.Asn1;
using System.Numerics;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace ActorEtcd.Host.Client.Tls;

/// <summary>The revocation lists of one file, in PEM or DER form (RFC 5280, section 5.1). As in etcd, signatures and dates are not checked.</summary>
internal sealed class RevocationLists
{
    private const string PemStart = "-----BEGIN X509 CRL-----";
    private const byte SequenceTag = 0x30;

    private readonly (string Issuer, HashSet<BigInteger> Serials)[] _lists;

    /// <exception cref="AsnContentException">The content is no revocation list.</exception>
    /// <exception cref="FormatException">A PEM block is incomplete.</exception>
    public RevocationLists(byte[] content)
    {
        var blocks = Encoding.ASCII.GetString(content).Split(PemStart)[1..];
        _lists = [.. (blocks.Length > 0 ? blocks.Select(Decode) : [content]).SelectMany(ParseAll)];
    }

    public IEnumerable<BigInteger> Serials => _lists.SelectMany(static list => list.Serials);

    /// <summary>A list revokes the certificates of its issuer. etcd applies the first list to all that a peer sends, so that holds too.</summary>
    public bool Revokes(X509Certificate2 certificate, bool wasSent)
    {
        var serial = new BigInteger(certificate.SerialNumberBytes.Span, isUnsigned: false, isBigEndian: true);
        return (wasSent && _lists[0].Serials.Contains(serial))
            || _lists.Any(list => list.Serials.Contains(serial) && list.Issuer.Equals(certificate.Issuer, StringComparison.OrdinalIgnoreCase));
    }

    private static byte[] Decode(string afterStart)
    {
        var block = PemStart + afterStart;
        return PemEncoding.TryFind(block, out var fields) && fields.Location.Start.Value == 0
            ? Convert.FromBase64String(block[fields.Base64Data])
            : throw new FormatException("it contains an incomplete PEM block");
    }

    private static IEnumerable<(string Issuer, HashSet<BigInteger> Serials)> ParseAll(byte[] der)
    {
        var rest = der.AsMemory();
        do
        {
            var encoded = new AsnReader(rest, AsnEncodingRules.DER).ReadEncodedValue();
            yield return Parse(encoded);
            rest = rest[encoded.Length..];
        }
        while (rest.Span is [SequenceTag, ..]);
    }

    private static (string Issuer, HashSet<BigInteger> Serials) Parse(ReadOnlyMemory<byte> der)
    {
        var list = new AsnReader(der, AsnEncodingRules.DER).ReadSequence().ReadSequence();
        if (list.PeekTag() == Asn1Tag.Integer)
        {
            list.ReadInteger(); // version
        }

        list.ReadSequence(); // signature algorithm
        var issuer = new X500DistinguishedName(list.ReadEncodedValue().Span).Name;
        list.ReadEncodedValue(); // this update
        var serials = new HashSet<BigInteger>();
        if (list.HasData && list.PeekTag() is { TagClass: TagClass.Universal, TagValue: (int)UniversalTagNumber.UtcTime or (int)UniversalTagNumber.GeneralizedTime })
        {
            list.ReadEncodedValue(); // next update
        }

        if (list.HasData && list.PeekTag() == Asn1Tag.Sequence)
        {
            var revoked = list.ReadSequence();
            while (revoked.HasData)
            {
                serials.Add(revoked.ReadSequence().ReadInteger());
            }
        }

        return (issuer, serials);
    }
}
