using ActorEtcd.Host.Client.Tls;
using ActorEtcd.Host.Config;
using ActorEtcd.Persistence.Files;

namespace ActorEtcd.Host.Tools.Init;

/// <summary>
/// Replaces both CAs and all keys in three phases. The files of each phase work with those of the one before, so hosts
/// and clients can get them in any order. Running a phase again completes it.
/// </summary>
internal sealed class Rotation(TrustDomain domain)
{
    public string DuePhase => HasNext ? "issue" : HasPrevious ? "retire" : "trust";

    private bool HasNext => Directory.Exists(domain.Next);

    private bool HasPrevious => Directory.Exists(domain.Previous);

    public void Trust()
    {
        Require(!HasPrevious);

        // Both refuse a folder in which the later phases would fail.
        domain.Authority(TrustKind.Client);
        domain.Reissuable();
        CreateOnce(domain.Next, domain.CreateAuthorities);
        UpdateBundles(retiring: null);
    }

    public void Issue()
    {
        Require(HasNext || HasPrevious);
        var certificates = domain.Reissuable();
        if (HasNext)
        {
            domain.Authority(TrustKind.Client, domain.Next).CheckLifetime();
            UpdateBundles(retiring: null);
            CreateOnce(domain.Previous, folder => CopyAuthorities(domain.Current, folder));
            CopyAuthorities(domain.Next, domain.Current);
            domain.Retire(domain.Next);
        }

        foreach (var old in certificates.Where(IsOld))
        {
            domain.Authority(TrustKind.Of(old)).ReplaceKey(old);
        }
    }

    public void Retire()
    {
        var wasRotated = FolderFiles.Subfolders(domain.Retired)
            .Any(static folder => File.Exists(Path.Combine(folder, TrustKind.Client.KeyFile)));
        Require(!HasNext && (HasPrevious || wasRotated));
        if (domain.Reissuable().FirstOrDefault(IsOld) is { } old)
        {
            throw new ConfigException($"{old.Location} is from the previous CA; run 'init rotate issue' again");
        }

        if (HasPrevious)
        {
            UpdateBundles(retiring: domain.Previous);
            foreach (var kind in TrustKind.Both)
            {
                var previous = domain.Authority(kind, domain.Previous);
                previous.Revoke(RevocationStatement.Everyone, generation: 0);
                domain.Ledger.Retire(previous);
            }

            domain.Retire(domain.Previous);
        }
    }

    private static void CreateOnce(string folder, Action<string> fill)
    {
        if (!Directory.Exists(folder))
        {
            fill(folder + DurableFiles.TemporaryExtension);
            DurableFiles.Rename(folder + DurableFiles.TemporaryExtension, folder);
        }
    }

    private static void CopyAuthorities(string from, string to)
    {
        var names = TrustKind.Both.SelectMany(static kind => new[] { kind.KeyFile, kind.Bundle });
        FolderFiles.Write(to, [.. names.Select(name => (name, File.ReadAllText(Path.Combine(from, name))))]);
    }

    private bool IsOld(CertificateFile one) => !domain.Authority(TrustKind.Of(one)).HasSigned(one);

    private void Require(bool isInOrder)
    {
        if (!isInOrder)
        {
            throw new ConfigException($"that phase is not due; run 'init rotate {DuePhase}'");
        }
    }

    // The CAs that the operator has added to a bundle stay.
    private void UpdateBundles(string? retiring)
    {
        foreach (var kind in TrustKind.Both)
        {
            string[] trusted = [.. domain.Trusted(kind).Select(static authority => authority.Certificate)];
            var retired = retiring is null ? null : domain.Authority(kind, retiring).Certificate;
            foreach (var folder in domain.Folders.Where(one => File.Exists(Path.Combine(one, kind.Bundle))))
            {
                var bundle = CertificateFiles.ReadAuthorities(Path.Combine(folder, kind.Bundle));
                var all = bundle.Select(static one => one.ExportCertificatePem()).Union(trusted);
                FolderFiles.Write(folder, (kind.Bundle, string.Join('\n', all.Where(pem => pem != retired))));
            }
        }
    }
}
