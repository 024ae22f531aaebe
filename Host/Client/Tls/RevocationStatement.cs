using System.Globalization;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.RegularExpressions;

namespace ActorEtcd.Host.Client.Tls;

/// <summary>
/// A CA's signed word that its certificates for a holder are void below a <see cref="KeyGeneration"/>, or that all its
/// certificates are. It needs no serial numbers. It binds no other CA, so a rotation ends what a leaked CA has signed.
/// </summary>
internal sealed partial record RevocationStatement(string Scope, long Generation, string Signature)
{
    public const string Keyword = "statement";
    public const string Everyone = "all";

    private byte[] Signed => Encoding.ASCII.GetBytes($"{Keyword} {Scope}/{Generation}");

    public static string ScopeOf(Holder holder)
        => $"{(holder.IsMember ? "member" : "client")}:{Uri.EscapeDataString(holder.Name)}";

    public static RevocationStatement Sign(string scope, long generation, ECDsa key)
    {
        var draft = new RevocationStatement(scope, generation, "");
        return draft with { Signature = Convert.ToHexString(key.SignData(draft.Signed, HashAlgorithmName.SHA256)) };
    }

    /// <summary>Skips all other lines, so that one damaged line voids no other.</summary>
    public static IEnumerable<RevocationStatement> AllIn(string text) => Line().Matches(text)
        .Select(static line => line.Groups)
        .Select(static parts => new RevocationStatement(
            parts[1].Value, long.Parse(parts[2].Value, CultureInfo.InvariantCulture), parts[3].Value));

    public static string TextOf(IEnumerable<RevocationStatement> statements)
        => string.Concat(statements.Select(static one => $"{one}\n").Order(StringComparer.Ordinal));

    public bool IsSignedBy(X509Certificate2 authority)
    {
        using var key = authority.GetECDsaPublicKey();
        return key?.VerifyData(Signed, Convert.FromHexString(Signature), HashAlgorithmName.SHA256) == true;
    }

    public override string ToString() => $"{Keyword} {Scope}/{Generation}/{Signature}";

    [GeneratedRegex($"^{Keyword} " + @"([!-.0-~]+)/([0-9]{1,14})/([0-9A-F]{128})\r?$", RegexOptions.Multiline)]
    private static partial Regex Line();
}
