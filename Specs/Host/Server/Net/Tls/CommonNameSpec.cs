using System.Formats.Asn1;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using ActorEtcd.Host.Client.Tls;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Host.Server.Net.Tls;

/// <summary>A certificate names the same user as it does in etcd.</summary>
public sealed class CommonNameSpec
{
    [Theory]
    [InlineData("CN=alice/O=ops", "alice")]
    [InlineData("CN=alice+O=ops", "alice")]
    [InlineData("O=ops+CN=alice", "alice")]
    [InlineData("CN=root/CN=alice", "alice")]
    [InlineData("CN=root/O=ops+CN=alice", "alice")]
    [InlineData("CN=root/CN=", null)]
    [InlineData("O=root", null)]
    public void Last_common_name_counts_wherever_it_is(string subject, string? user) => Assert.Equal(user, UserOf(Subject(subject)));

    [Theory]
    [InlineData(UniversalTagNumber.UTF8String, "zoë")]
    [InlineData(UniversalTagNumber.BMPString, "zoë")]
    [InlineData(UniversalTagNumber.T61String, "zoë")]
    [InlineData(UniversalTagNumber.PrintableString, "*.example")]
    public void Common_name_is_read_in_each_encoding(UniversalTagNumber type, string name) => Assert.Equal(name, UserOf(Subject($"CN={name}", type)));

    /// <summary>Encodes parts that are separated by "/", with attributes that are separated by "+", in the given order.</summary>
    internal static X500DistinguishedName Subject(string text, UniversalTagNumber type = UniversalTagNumber.UTF8String)
    {
        var encoding = type switch { UniversalTagNumber.BMPString => Encoding.BigEndianUnicode, UniversalTagNumber.T61String => Encoding.Latin1, _ => Encoding.UTF8 };
        var writer = new AsnWriter(AsnEncodingRules.BER);
        writer.PushSequence();
        foreach (string part in text.Split('/'))
        {
            writer.PushSetOf();
            foreach (string[] attribute in part.Split('+').Select(static attribute => attribute.Split('=')))
            {
                byte[] value = encoding.GetBytes(attribute[1]);
                writer.PushSequence();
                writer.WriteObjectIdentifier(attribute[0] == "CN" ? "2.5.4.3" : "2.5.4.10");
                writer.WriteEncodedValue([(byte)type, (byte)value.Length, .. value]);
                writer.PopSequence();
            }

            writer.PopSetOf();
        }

        writer.PopSequence();
        return new X500DistinguishedName(writer.Encode());
    }

    private static string? UserOf(X500DistinguishedName subject)
    {
        using var dir = new TempDir();
        using var authority = new TestAuthority(dir.Path, "ca");
        using var certificate = X509CertificateLoader.LoadCertificateFromFile(authority.Issue("client", subject: subject).CertificatePath);
        return VerifiedClient.Of(certificate)?.CommonName;
    }
}
