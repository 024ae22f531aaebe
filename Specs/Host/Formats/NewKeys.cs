using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.RegularExpressions;
using ActorEtcd.Host.Client.Tls;
using Xunit;

namespace ActorEtcd.Specs.Host.Formats;

/// <summary>
/// The key files of a recorded folder of <c>init</c> are empty, and its certificates expire. This writes new keys,
/// and changes nothing but public keys, signatures and periods of validity.
/// </summary>
internal sealed partial class NewKeys : IDisposable
{
    private const string KeySuffix = "-key.pem";
    private const int ValidityField = 4;
    private const int PublicKeyField = 6;

    // By the recorded public key.
    private readonly Dictionary<string, ECDsa> _keys = [];

    // Signatures are random, and all copies of a statement must stay the same.
    private readonly Dictionary<string, string> _statements = [];
    private readonly X509Certificate2[] _authorities;

    private NewKeys(string folder) => _authorities =
    [
        .. Directory.GetFiles(Path.Combine(folder, "ca"), "*ca.pem", SearchOption.AllDirectories)
            .Select(static file => X509Certificate2.CreateFromPem(File.ReadAllText(file)))
            .DistinctBy(static one => one.Subject),
    ];

    public static void AddTo(string folder)
    {
        using var keys = new NewKeys(folder);
        Array.ForEach(Directory.GetFiles(folder, "*", SearchOption.AllDirectories), keys.Rewrite);
    }

    public void Dispose()
    {
        foreach (var one in _keys.Values.Concat<IDisposable>(_authorities))
        {
            one.Dispose();
        }
    }

    [GeneratedRegex("-----BEGIN CERTIFICATE-----.+?-----END CERTIFICATE-----", RegexOptions.Singleline)]
    private static partial Regex CertificatePem();

    [GeneratedRegex(@"(?<signed>statement \S+)/[0-9A-F]{128}")]
    private static partial Regex Statement();

    private static List<byte[]> ValuesIn(AsnReader reader)
    {
        List<byte[]> values = [];
        while (reader.HasData)
        {
            values.Add(reader.ReadEncodedValue().ToArray());
        }

        return values;
    }

    private static List<byte[]> FieldsOf(byte[] sequence)
        => ValuesIn(new AsnReader(sequence, AsnEncodingRules.DER).ReadSequence());

    private static byte[] Sequence(Action<AsnWriter> write)
    {
        var writer = new AsnWriter(AsnEncodingRules.DER);
        using (writer.PushSequence())
        {
            write(writer);
        }

        return writer.Encode();
    }

    private void Rewrite(string file)
    {
        if (Path.GetExtension(file) == ".crl")
        {
            var lists = ValuesIn(new AsnReader(File.ReadAllBytes(file), AsnEncodingRules.DER));
            File.WriteAllBytes(file, [.. lists.SelectMany(list => Signed(list, static _ => { }))]);
            return;
        }

        string text = File.ReadAllText(file);
        if (file.Replace(".pem", KeySuffix, StringComparison.Ordinal) is var key && key != file && File.Exists(key))
        {
            using var certificate = X509Certificate2.CreateFromPem(text);
            File.WriteAllText(key, KeyOf(certificate).ExportPkcs8PrivateKeyPem());
        }

        File.WriteAllText(file, Statement().Replace(CertificatePem().Replace(text, NewCertificate), NewStatement));
    }

    private string NewCertificate(Match pem)
    {
        using var recorded = X509Certificate2.CreateFromPem(pem.Value);
        return PemEncoding.WriteString("CERTIFICATE", Signed(recorded.RawData, fields =>
        {
            fields[PublicKeyField] = KeyOf(recorded).ExportSubjectPublicKeyInfo();
            fields[ValidityField] = Sequence(static writer =>
            {
                writer.WriteGeneralizedTime(DateTimeOffset.UtcNow.AddDays(-2), omitFractionalSeconds: true);
                writer.WriteGeneralizedTime(DateTimeOffset.UtcNow.AddYears(2), omitFractionalSeconds: true);
            });
        }));
    }

    // Today's code must accept the recorded signature, or the new one would hide that it does not.
    private string NewStatement(Match line)
    {
        var authority = Assert.Single(_authorities, Assert.Single(RevocationStatement.AllIn(line.Value)).IsSignedBy);
        string signed = line.Groups["signed"].Value;
        byte[] signature = KeyOf(authority).SignData(Encoding.ASCII.GetBytes(signed), HashAlgorithmName.SHA256);
        _statements.TryAdd(line.Value, $"{signed}/{Convert.ToHexString(signature)}");
        return _statements[line.Value];
    }

    // Certificates and revocation lists both consist of the content, an algorithm and a signature.
    private byte[] Signed(byte[] recorded, Action<List<byte[]>> edit)
    {
        var parts = FieldsOf(recorded);
        var fields = FieldsOf(parts[0]);
        var issuer = _authorities.Single(one => fields.Exists(field => field.SequenceEqual(one.SubjectName.RawData)));
        edit(fields);
        byte[] content = Sequence(writer => fields.ForEach(field => writer.WriteEncodedValue(field)));
        return Sequence(writer =>
        {
            writer.WriteEncodedValue(content);
            writer.WriteEncodedValue(parts[1]);
            writer.WriteBitString(
                KeyOf(issuer).SignData(content, HashAlgorithmName.SHA256, DSASignatureFormat.Rfc3279DerSequence));
        });
    }

    private ECDsa KeyOf(X509Certificate2 recorded)
    {
        string name = recorded.GetPublicKeyString();
        return _keys.GetValueOrDefault(name) ?? (_keys[name] = ECDsa.Create(ECCurve.NamedCurves.nistP256));
    }
}
