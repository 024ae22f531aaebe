using System.Security.Cryptography.X509Certificates;
using System.Text;
using ActorEtcd.Host.Client.Tls;

namespace ActorEtcd.Host.Tools.Init;

/// <summary>
/// What this folder has issued and revoked. Each entry is a file of its own, so that commands for different clients can
/// run at once. Only the standard revocation lists, which are all that 0.4.0 reads, depend on its being complete.
/// </summary>
internal sealed class CertificateLedger(string folder)
{
    /// <summary>All entries as text, by which a host keeps an outdated folder from replacing its files.</summary>
    public const string SerialsFile = "ledger.txt";

    private const string Authority = "authority";
    private const string Retired = "retired-authority";
    private const string Issued = "issued";
    private const string Revoked = "revoked";
    private const string Statement = RevocationStatement.Keyword;

    // These were issued without a record, as by 0.4.0.
    private const string Found = "found";

    public IEnumerable<CertificateFile> All => Read(Issued).Concat(Read(Found));

    public IEnumerable<string> RevokedSerials => Read(Revoked).Select(static one => one.Serial).Union(Adopted(Revoked));

    /// <summary>An outdated copy of the folder may have renewed these under other serial numbers.</summary>
    public IEnumerable<string> RevokedKeys
        => All.IntersectBy(RevokedSerials, static one => one.Serial).Select(static one => one.PublicKey);

    public IEnumerable<RevocationStatement> Statements => Files(Statement, "*.txt")
        .Select(File.ReadAllText).Append(AdoptedText).SelectMany(RevocationStatement.AllIn).Distinct();

    public string SerialsText => string.Join('\n', All
        .Select(static one => $"{(one.IsAuthority ? Authority : Issued)} {one.Serial}")
        .Union(Adopted(Issued).Select(static serial => $"{Issued} {serial}"))
        .Union(RevokedSerials.Select(static serial => $"{Revoked} {serial}"))
        .Union(Read(Retired).Select(static one => $"{Retired} {one.Serial}"))
        .Union(Statements.Select(static one => one.ToString()))
        .Order(StringComparer.Ordinal));

    public bool HasAdoptedRevocations => Adopted(Revoked).Any();

    public IEnumerable<string> RetiredSerials => Read(Retired).Select(static one => one.Serial).Union(Adopted(Retired));

    public bool HasMissedRotation => Adopted(Authority).Except(All.Select(static one => one.Serial)).Any();

    // What a lost copy of the folder has done. The operator fetches it from a host.
    private string AdoptedText
        => Path.Combine(folder, SerialsFile) is var path && File.Exists(path) ? File.ReadAllText(path) : "";

    /// <summary>That of the holder's next key.</summary>
    public long GenerationOf(Holder holder) => Statements
        .Where(one => one.Scope == RevocationStatement.ScopeOf(holder))
        .Select(static one => one.Generation).DefaultIfEmpty().Max();

    public void Record(string pem) => Add(Issued, pem);

    public void Record(RevocationStatement statement)
        => FolderFiles.Write(Path.Combine(folder, Statement), ($"{FolderFiles.RandomName()}.txt", $"{statement}"));

    public void RecordIfUnknown(IEnumerable<CertificateFile> certificates)
    {
        foreach (var unknown in certificates.Where(one => !Has(Issued, one) && !Has(Found, one)))
        {
            Add(Found, unknown.Pem);
        }
    }

    public void Revoke(CertificateFile certificate) => Add(Revoked, certificate.Pem);

    public void Retire(CertificateAuthority authority) => Add(Retired, authority.Certificate);

    public bool IsRevoked(CertificateFile certificate) => Has(Revoked, certificate)
        || Adopted(Revoked).Contains(certificate.Serial)
        || KeyGeneration.Of(certificate.Serial) < GenerationOf(certificate.Holder);

    public bool Has(CertificateFile certificate) => Has(Issued, certificate);

    /// <summary>The rule of a recovery: a <see cref="SerialsFile"/> must have the host's lines.</summary>
    public static bool IsOutdated(byte[]? ofFolder, byte[]? ofHost)
    {
        var (known, installed) = (LinesOf(ofFolder), LinesOf(ofHost));
        var isOfOtherAuthorities = known.Count > 0 && !known.Overlaps(installed);
        return !isOfOtherAuthorities && !known.IsSupersetOf(installed);
    }

    // A disaster may have damaged the host's file.
    private static HashSet<string> LinesOf(byte[]? file)
    {
        var lines = Encoding.ASCII.GetString(file ?? []).Split('\n', StringSplitOptions.TrimEntries);
        return [.. lines.Where(IsEntry)];

        static bool IsEntry(string line)
            => line.Split(' ') is [Authority or Retired or Issued or Revoked or Statement, _];
    }

    private static IEnumerable<string> SerialsIn(string text, string state) => text.Split('\n')
        .Select(line => line.Trim().Split(' ') is [var word, var serial] && word == state ? serial : "")
        .Where(IsSerial);

    private static bool IsSerial(string line)
        => line.Length > 0 && int.IsEvenInteger(line.Length) && line.All(char.IsAsciiHexDigitUpper);

    private IEnumerable<string> Adopted(string state) => SerialsIn(AdoptedText, state);

    private bool Has(string state, CertificateFile one)
        => File.Exists(Path.Combine(folder, state, $"{one.Serial}.pem"));

    private IEnumerable<CertificateFile> Read(string state) => Files(state, "*.pem").Select(CertificateFile.Read);

    private string[] Files(string state, string pattern)
        => Path.Combine(folder, state) is var path && Directory.Exists(path) ? Directory.GetFiles(path, pattern) : [];

    private void Add(string state, string pem)
    {
        using var one = X509Certificate2.CreateFromPem(pem);
        var text = $"serial={one.SerialNumber}\nsubject={one.Subject}\n{pem}";
        FolderFiles.Write(Path.Combine(folder, state), ($"{one.SerialNumber}.pem", text));
    }
}
