using System.Security.Cryptography.X509Certificates;
using ActorEtcd.Host.Client.Tls;
using ActorEtcd.Host.Config;
using ActorEtcd.Host.Tools.Init;
using ActorEtcd.Host.Tools.Platform;

namespace ActorEtcd.Specs.Host.Tools.Init;

/// <summary>The files and certificate checks of a member or proxy. <c>tasks.sh</c> covers shell and network.</summary>
internal sealed class SimulatedHost
{
    private readonly string _home;
    private KnownRevocations _known = null!;
    private Dictionary<TrustKind, CertificateVerifier> _verifiers = [];

    /// <summary>False only for a folder of 0.4.0, until the host receives its first lists.</summary>
    private bool _hasLists;

    public SimulatedHost(string home, string folder, bool hasLists = true)
    {
        (_home, _hasLists) = (home, hasLists);
        CopyFolder(folder, Settings);
        BackUp();
        Start();
    }

    public bool IsUp { get; private set; }

    /// <summary>The revoked certificates that it has had the chance to learn of.</summary>
    public HashSet<CertificateFile> MustRefuse { get; } = [];

    public string Ledger => At(CertificateLedger.SerialsFile);

    private string Settings => Path.Combine(_home, "etc");

    private CertificateFile Own => CertificateFile.Read(At("server.pem"));

    public static void CopyFolder(string from, string to)
    {
        if (Directory.Exists(to))
        {
            Directory.Delete(to, recursive: true);
        }

        foreach (string file in Directory.GetFiles(from, "*", SearchOption.AllDirectories))
        {
            string target = Path.Combine(to, Path.GetRelativePath(from, file));
            Directory.CreateDirectory(Path.GetDirectoryName(target)!);
            File.Copy(file, target);
        }
    }

    public void Start()
    {
        var files = TrustKind.Both.Where(kind => File.Exists(At(kind.Bundle))).ToDictionary(
            static kind => kind,
            kind => new TlsFiles("", "", At(kind.Bundle), _hasLists ? At(kind.ListFile) : null)
            {
                Protocol = TlsProtocol.Default,
            });
        _known = KnownRevocations.For(Path.Combine(_home, "data"), [.. files.Values])!;
        _verifiers = files.ToDictionary(
            static one => one.Key,
            one => new CertificateVerifier(one.Value with { Revocations = _known }, static error => throw error));
        IsUp = true;
    }

    public void Stop()
    {
        _known.Remember();
        IsUp = false;
    }

    public void BackUp() => CopyFolder(Settings, Path.Combine(_home, "backup"));

    public void PutBack()
    {
        Stop();
        CopyFolder(Path.Combine(_home, "backup"), Settings);
        Start();
    }

    public bool Receive(string folder, string[] parts)
    {
        // These hosts have no settings of their own: they always read the standard lists.
        var update = HostUpdate.Of(MemberFolder.At(folder), parts) with { Lists = [] };
        try
        {
            new HostFolder(Settings, new ServiceAccount(null)).Install(update, DateTimeOffset.UtcNow);
            _hasLists |= parts.Contains("lists");
            return true;
        }
        catch (ConfigException refusal) when (refusal.Message.Contains("outdated", StringComparison.Ordinal))
        {
            return false;
        }
    }

    /// <returns>False if TLS fails between the two, of which the real host warns.</returns>
    public bool LearnFrom(SimulatedHost other)
    {
        bool connects = other.Admits(Own) && Trusts(other.Own);
        _known.Learn(connects ? other._known.Text : "");
        return connects;
    }

    public bool Trusts(CertificateFile file) => _verifiers.ContainsKey(TrustKind.Of(file))
        && CertificateFiles.ReadAuthorities(At(TrustKind.Of(file).Bundle)).Any(one => one.Subject == file.Issuer);

    public bool Admits(CertificateFile file)
    {
        using var certificate = X509Certificate2.CreateFromPem(file.Pem);
        try
        {
            _verifiers.GetValueOrDefault(TrustKind.Of(file), _verifiers[TrustKind.Client])
                .Check(certificate, [], CertificateUse.Client);
            return true;
        }
        catch (TlsRefusedException)
        {
            return false;
        }
    }

    private string At(string file) => Path.Combine(Settings, file);
}
