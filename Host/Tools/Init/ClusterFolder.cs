using System.Text.RegularExpressions;
using ActorEtcd.Host.Client.Tls;
using ActorEtcd.Host.Config;
using ActorEtcd.Persistence.Files;

namespace ActorEtcd.Host.Tools.Init;

/// <summary>
/// The output of <c>init</c>, which is also all of its state: a member is a subfolder with an <c>etcd.conf</c>.
/// A standby is a subfolder with the same layout, which uses the CAs of its parent.
/// </summary>
internal sealed partial class ClusterFolder(string root, DateTimeOffset now, int days)
{
    public const string Admin = "admin";
    public const string Clients = "clients";
    public const string Authorities = "ca";

    /// <summary>The file that marks a standby's folder. It holds the user as which its members log in.</summary>
    public const string StandbyMarker = ".standby";

    private static readonly string[] Reserved = [Admin, Clients, Authorities];

    public string Root => root;

    public TrustDomain Domain => TrustDomain.Of(root, now, days);

    /// <summary>For the certificates that are issued from now on.</summary>
    public FurtherNames Names { get; init; } = FurtherNames.None;

    public string Endpoints => string.Join(',', Members().Select(static member => member.ClientUrl));

    public static string StandbyUser(string name) => $"standby/{name}";

    public void Create(IReadOnlyList<PlannedMember> members)
    {
        if (Directory.Exists(root) && Directory.EnumerateFileSystemEntries(root).Any())
        {
            throw new ConfigException(
                $"{root} is not empty; choose another --out, or use 'init member', 'init client' or 'init renew'");
        }

        CheckFree(members);
        Domain.CreateAuthorities(Domain.Current);
        WriteFounders(members, model: null);
    }

    public ClusterFolder AddStandby(string name, IReadOnlyList<PlannedMember> members)
    {
        if (Reserved.Contains(name, StringComparer.OrdinalIgnoreCase))
        {
            throw new ConfigException($"{name} is taken; choose another name");
        }

        var source = Endpoints;
        var standby = new ClusterFolder(Path.Combine(Domain.Home, Checked(name, "name")), now, days) { Names = Names };
        FolderFiles.CheckAbsent(standby.Root);
        CheckFree(members);
        Domain.Authority(TrustKind.Client).CheckLifetime();
        FolderFiles.Write(standby.Root, (StandbyMarker, StandbyUser(name)));
        standby.WriteFounders(members, MemberFolder.In(root)[0], $"""

            ETCD_STANDBY_OF="{source}"
            ETCD_STANDBY_CACERT="/etc/etcd/ca.pem"
            ETCD_STANDBY_CERT="/etc/etcd/standby.pem"
            ETCD_STANDBY_KEY="/etc/etcd/standby-key.pem"
            """);
        return standby;
    }

    /// <summary>It inherits from the first member's folder, or gets the default settings if none is left.</summary>
    public void AddMember(PlannedMember member)
    {
        CheckFree([member]);
        WriteJoiner(member, MemberFolder.In(root).FirstOrDefault());
    }

    /// <summary>Revokes the keys of the member's former machine. Its folder, if any, keeps its settings.</summary>
    /// <param name="lost">Other members, whose folders are written first so that it can inherit their names.</param>
    public void ReplaceMember(PlannedMember member, params PlannedMember[] lost)
    {
        CheckFree([member], replaced: member.Name);
        Domain.Authority(TrustKind.Client).CheckLifetime();
        var (revocation, holder) = (new Revocation(Domain), new Holder(member.Name, IsMember: true));
        var isKnown = Domain.NamedMembers.Contains(member.Name) || Domain.Ledger.All.Any(one => one.Holder == holder);
        if (!isKnown && Domain.Trusted(TrustKind.Client).All(static one => one.IsRecorded))
        {
            throw new ConfigException($"{root} never had a member {member.Name}; check the name, or use 'init member'");
        }

        revocation.List(holder);
        Array.ForEach(lost, AddMember);
        WriteJoiner(member, MemberFolder.In(root).OrderBy(one => one.Name != member.Name).FirstOrDefault());
    }

    /// <summary>Lists the present members in the settings of each, and in the clients' endpoints.</summary>
    public void UpdateAddresses()
    {
        var members = MemberFolder.In(root);
        var peers = string.Join(',', members.SelectMany(static member => member
            .Setting("INITIAL_ADVERTISE_PEER_URLS").Split(',').Select(url => $"{member.Name}={url}")));
        foreach (var member in members)
        {
            member.Set("INITIAL_CLUSTER", peers);
            member.Set("INITIAL_CLUSTER_STATE", "existing");
        }

        ClientFolder.UpdateEndpoints(root, Endpoints);
    }

    public void AddClient(string user, bool hasPassword = false)
        => ClientFolder.Write(Domain, Path.Combine(root, Clients, Checked(user, "user")), user, Endpoints, hasPassword);

    /// <summary>Writes root's folder, unless it exists.</summary>
    public void EnsureAdmin()
    {
        if (!Directory.Exists(Path.Combine(root, Admin)))
        {
            ClientFolder.Write(Domain, Path.Combine(root, Admin), Holder.Root.Name, Endpoints, hasPassword: false);
        }
    }

    public PlannedMember[] Members() => MemberFolder.In(root) is { Length: > 0 } members
        ? [.. members.Select(static member => member.Member)]
        : throw MemberFolder.NoneIn(root);

    /// <summary>Names are unique across standbys too, because a revocation goes by name.</summary>
    public void CheckFree(IReadOnlyList<PlannedMember> added, string? replaced = null)
    {
        var own = MemberFolder.In(root).FirstOrDefault(one => one.Name == replaced);
        var others = Domain.Members.Where(one => one.Name != own?.Name).Select(static one => one.Member);
        added.ToList().ForEach(member => Domain.RefuseIfRenamed(member.Name));
        CheckDistinct([.. others, .. added]);
        foreach (var member in added.Where(one => one.Name != own?.Name))
        {
            FolderFiles.CheckAbsent(Path.Combine(root, member.Name));
        }
    }

    public static void CheckDistinct(IReadOnlyList<PlannedMember> members)
    {
        // Some file systems ignore case.
        var taken = new HashSet<string>(Reserved, StringComparer.OrdinalIgnoreCase);
        foreach (var part in members.SelectMany(static one => new[] { one.Name, one.ClientUrl, one.PeerUrl }))
        {
            if (!taken.Add(part))
            {
                throw new ConfigException(
                    $"{part} is taken; choose another, use 'init replace', or delete the folder of a removed member");
            }
        }
    }

    private static string Checked(string name, string what) => PlainName().IsMatch(name)
        ? name
        : throw new ConfigException($"invalid {what} \"{name}\": use up to 64 letters, digits and . _ - @");

    [GeneratedRegex(@"^\w[\w.@-]{0,63}\z")]
    private static partial Regex PlainName();

    private void WriteFounders(IReadOnlyList<PlannedMember> members, MemberFolder? model, string further = "")
    {
        var token = FolderFiles.RandomName();
        foreach (var member in members)
        {
            WriteMember(member, member.Settings(members, token, "new") + further, model);
        }

        EnsureAdmin();
    }

    private void WriteJoiner(PlannedMember member, MemberFolder? model)
    {
        var others = MemberFolder.In(root).Where(one => one.Name != member.Name).Select(static one => one.Member);

        // A member that joins takes the cluster's identity from its peers, whatever its token.
        WriteMember(member, member.Settings([.. others, member], FolderFiles.RandomName(), "existing"), model);
    }

    private void WriteMember(PlannedMember member, string settings, MemberFolder? model)
    {
        // Everything is read first, so that an unreadable file leaves no partial folder.
        var files = TrustKind.Both.ToDictionary(static kind => kind.ListFile, Domain.RevocationLists);
        if (model is not null)
        {
            settings = Inheritance.Settings(member, settings, model.Member, model.Lines, model.Cluster != root);
            var all = Directory.GetFiles(model.Location, "*", SearchOption.AllDirectories)
                .Where(file => model.Cluster == root || !PlannedArbiter.Owns(file));
            foreach (var file in all.Where(Inheritance.IsSharedFile))
            {
                files[Path.GetRelativePath(model.Location, file)] = File.ReadAllBytes(file);
            }
        }

        var folder = Path.Combine(root, member.Name);
        var bundles = TrustKind.Both.Select(Domain.Bundle).Where(bundle => !files.ContainsKey(bundle.Name));
        FolderFiles.Write(folder, [.. bundles, .. IssueKeys(member, model)]);
        foreach (var (name, content) in files)
        {
            var path = Path.Combine(folder, name);
            DurableFiles.CreateDirectory(Path.GetDirectoryName(path)!);
            DurableFiles.Replace(path, content);
        }

        FolderFiles.Write(folder, Domain.Statements, Domain.Serials, (MemberFolder.SettingsFile, settings));
    }

    private List<(string Name, string Text)> IssueKeys(PlannedMember member, MemberFolder? model)
    {
        var holder = new Holder(member.Name, IsMember: true);
        var (shared, own) = model is null ? ([], []) : Inheritance.Hosts(member, model);

        // The folder lacks the further names of this host if it was lost, or if a replacement is being taken back.
        var earlier = Domain.Ledger.All.Where(one => one.Holder == holder && one.Hosts.Contains(member.Host)).ToArray();
        List<(string, string)> files = [];
        Add(TrustKind.Client, "server", user: null, [member.Host, "localhost", "127.0.0.1", .. shared, .. own]);
        Add(TrustKind.Peer, "peer", user: null, [.. member.SourceHosts, .. own]);
        if (Path.Combine(root, StandbyMarker) is var marker && File.Exists(marker))
        {
            Add(TrustKind.Client, "standby", File.ReadAllText(marker).Trim(), []);
        }

        return files;

        void Add(TrustKind issuer, string kind, string? user, string[] hosts)
        {
            var authority = Domain.Authority(issuer);
            var former = earlier.Where(one => user is null && authority.IsIssuerOf(one)).SelectMany(one => one.Hosts);
            var pair = authority.Issue(holder.Subject(user), [.. hosts, .. former, .. Names.Of(holder, kind)]);
            files.AddRange(FolderFiles.Pair(kind, pair));
        }
    }
}
