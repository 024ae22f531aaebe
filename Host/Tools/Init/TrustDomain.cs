using ActorEtcd.Host.Client.Tls;
using ActorEtcd.Host.Config;
using ActorEtcd.Persistence.Files;

namespace ActorEtcd.Host.Tools.Init;

/// <summary>The two CAs, and the folders of all that trust them: a cluster, its standbys and their clients.</summary>
internal sealed class TrustDomain(string home, DateTimeOffset now, int days)
{
    private static readonly string[] CertificateNames = ["server.pem", "peer.pem", "client.pem", "standby.pem"];

    public string Home => home;

    /// <summary>The folder of the CAs that sign.</summary>
    public string Current => Path.Combine(home, ClusterFolder.Authorities);

    /// <summary>Exists after the first phase of a rotation.</summary>
    public string Next => Path.Combine(Current, "next");

    /// <summary>Exists after the second phase of a rotation.</summary>
    public string Previous => Path.Combine(Current, "previous");

    public string Retired => Path.Combine(Current, "retired");

    public CertificateLedger Ledger => new(Current);

    public (string Name, string Text) Serials => (CertificateLedger.SerialsFile, Ledger.SerialsText);

    public (string Name, string Text) Statements
        => (KnownRevocations.FileName, RevocationStatement.TextOf(Ledger.Statements));

    public MemberFolder[] Members => [.. Clusters.SelectMany(MemberFolder.In)];

    public string[] ClientFolders => [.. Clusters.SelectMany(ClientFolder.In)];

    public string[] Proxies => [.. ClientFolders.Where(static one => File.Exists(Path.Combine(one, "server.pem")))];

    public string[] Folders => [.. Members.Select(static member => member.Location), .. ClientFolders];

    /// <summary>The members that have a folder, or that the settings of others name.</summary>
    public IEnumerable<string> NamedMembers => Members
        .SelectMany(static member => (member.Find("INITIAL_CLUSTER") ?? member.Name).Split(',').Append(member.Name))
        .Select(static entry => entry.Split('=')[0]);

    public bool TrustsRetiredAuthority
        => Ledger.RetiredSerials.Any(serial => Trusted(TrustKind.Client).Any(one => one.Serial == serial));

    private IEnumerable<string> Clusters => FolderFiles.Subfolders(home).Where(IsStandby).Prepend(home);

    /// <param name="root">The folder of a cluster, or of a standby within it.</param>
    public static TrustDomain Of(string root, DateTimeOffset now, int days)
    {
        var parent = Path.GetDirectoryName(DurableFiles.FullPath(root));
        if (parent is null || !IsStandby(root) || !HasAuthorities(parent))
        {
            return new(root, now, days);
        }

        return new(Path.IsPathRooted(root) ? parent : Path.GetRelativePath(".", parent), now, days);
    }

    public void CreateAuthorities(string folder)
    {
        var name = FolderFiles.RandomName();
        foreach (var kind in TrustKind.Both)
        {
            var pair = CertificateAuthority.CreateRoot($"ActorEtcd {kind.Label} CA {name}", now);
            Ledger.Record(pair.Certificate);
            FolderFiles.Write(folder, FolderFiles.Pair(kind.Name, pair));
        }
    }

    public CertificateAuthority Authority(TrustKind kind, string? folder = null)
    {
        if (!HasAuthorities(home))
        {
            throw new ConfigException($"{home} has no CA; give the --out of the cluster's first init");
        }

        var certificate = CertificateFile.Read(Path.Combine(folder ?? Current, kind.Bundle));
        return new(certificate, File.ReadAllText(Path.Combine(certificate.Folder, kind.KeyFile)), Ledger, now, days);
    }

    /// <summary>Two during a rotation, otherwise one.</summary>
    public CertificateAuthority[] Trusted(TrustKind kind)
        => [Authority(kind), .. new[] { Next, Previous }.Where(Directory.Exists).Select(one => Authority(kind, one))];

    public (string Name, string Text) Bundle(TrustKind kind)
        => (kind.Bundle, string.Join('\n', Trusted(kind).Select(static authority => authority.Certificate)));

    /// <summary>Voids all keys that any copy of the folder has made for the holder so far.</summary>
    public void EndGeneration(Holder holder)
    {
        // The clock only orders revocations of one holder by copies that know nothing of each other's.
        var seen = Ledger.All.Where(one => one.Holder == holder).Select(static one => KeyGeneration.Of(one.Serial));
        var next = Math.Max(now.ToUnixTimeMilliseconds(), seen.Append(Ledger.GenerationOf(holder)).Max() + 1);
        foreach (var authority in holder.IsMember ? TrustKind.Both.SelectMany(Trusted) : Trusted(TrustKind.Client))
        {
            authority.Revoke(RevocationStatement.ScopeOf(holder), next);
        }
    }

    /// <summary>
    /// Revocations go by the name in the certificates, and all else by the folder's. Where the two differ, a task
    /// for either name would leave the old keys valid, or send new ones to the wrong host.
    /// </summary>
    public void RefuseIfRenamed(string name)
    {
        foreach (var member in Members.Where(static one => one.Has("peer.pem")))
        {
            var holder = CertificateFile.Read(Path.Combine(member.Location, "peer.pem")).Holder;
            var isRenamed = holder.IsMember && holder.Name != member.Name;
            var isOnlySetAside = member.NameInSettings == holder.Name;
            if (isRenamed && (name == member.Name || (name == holder.Name && !isOnlySetAside)))
            {
                throw new ConfigException($"{member.Location} has the certificates of {holder.Name}. If they are "
                    + "another member's, put back its own. If it was renamed, give it and its folder that name again; "
                    + $"or run 'etcdctl member remove' for it, move the folder out of {Home}, "
                    + $"and run 'init revoke {holder}' and 'init member'");
            }
        }
    }

    public byte[] RevocationLists(TrustKind kind) => [.. Trusted(kind).SelectMany(static one => one.RevocationList())];

    public CertificateFile[] Certificates() =>
    [
        .. Folders.SelectMany(static folder => CertificateNames.Select(name => Path.Combine(folder, name)))
            .Where(File.Exists)
            .Select(CertificateFile.Read),
    ];

    /// <summary>The unrevoked certificates of trusted CAs whose holders' folders were moved or deleted.</summary>
    public IEnumerable<CertificateFile> WithoutFolder()
    {
        var present = Certificates().Select(static one => one.Holder).ToHashSet();
        CertificateAuthority[] trusted = [.. TrustKind.Both.SelectMany(Trusted)];
        return Ledger.All
            .Where(one => !present.Contains(one.Holder) && !Ledger.IsRevoked(one))
            .Where(one => trusted.Any(authority => authority.IsIssuerOf(one)));
    }

    /// <summary>All certificates, if each of them may be issued again.</summary>
    public CertificateFile[] Reissuable()
    {
        var certificates = Certificates();
        var revokedKeys = Ledger.RevokedKeys.ToHashSet();
        foreach (var one in certificates)
        {
            if (!Trusted(TrustKind.Of(one)).Any(authority => authority.HasSigned(one)))
            {
                throw new ConfigException($"{one.Location} is from another CA; move it away. Nothing was changed");
            }

            if (Ledger.IsRevoked(one) || revokedKeys.Contains(one.PublicKey))
            {
                throw new ConfigException($"{one.Location} is revoked; first run 'init revoke {one.Holder}' again");
            }
        }

        Ledger.RecordIfUnknown(certificates);
        return certificates;
    }

    /// <returns>The renewed files.</returns>
    public string[] Renew(FurtherNames names)
    {
        Authority(TrustKind.Client).CheckLifetime();
        names.CheckMembers(Members.Select(static member => member.Name));
        var certificates = Reissuable();

        // A renewal would carry a key that the rotation is to replace over to the new CA.
        if (certificates.FirstOrDefault(one => !Authority(TrustKind.Of(one)).HasSigned(one)) is { } old)
        {
            throw new ConfigException($"{old.Location} is from the previous CA; run 'init rotate issue' again");
        }

        foreach (var one in certificates)
        {
            Authority(TrustKind.Of(one)).Renew(one, [.. names.Of(one.Holder, one.Kind)]);
        }

        return [.. certificates.Select(static one => one.Location).Order(StringComparer.Ordinal)];
    }

    /// <summary>Precedes every printed copy to a running host, which compares the file with its own.</summary>
    public void WriteSerials()
    {
        var (serials, statements) = (Serials, Statements);
        Array.ForEach(Members, member => FolderFiles.Write(member.Location, statements, serials));
        Array.ForEach(Proxies, proxy => FolderFiles.Write(proxy, statements));
    }

    /// <summary>Moves a folder to where no command uses it. It may hold files of the operator's.</summary>
    public void Retire(string folder)
    {
        DurableFiles.CreateDirectory(Retired);
        DurableFiles.Rename(folder, Path.Combine(Retired, $"{Path.GetFileName(folder)}-{FolderFiles.RandomName()}"));
    }

    private static bool HasAuthorities(string folder)
        => File.Exists(Path.Combine(folder, ClusterFolder.Authorities, TrustKind.Client.Bundle));

    private static bool IsStandby(string folder) => File.Exists(Path.Combine(folder, ClusterFolder.StandbyMarker));
}
