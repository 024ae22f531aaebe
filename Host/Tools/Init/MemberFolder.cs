using ActorEtcd.Host.Config;

namespace ActorEtcd.Host.Tools.Init;

/// <summary>A member's folder, which becomes <c>/etc/etcd</c> on its host. The operator may have edited it.</summary>
internal sealed record MemberFolder(string Cluster, string Name)
{
    public const string SettingsFile = "etcd.conf";
    public const string OnHost = "/etc/etcd/";

    public string Location => Path.Combine(Cluster, Name);

    public string[] Lines => File.ReadAllLines(Path.Combine(Location, SettingsFile));

    public string NameInSettings => Has(SettingsFile) ? Find("NAME") ?? "" : "";

    public PlannedMember Member => AdvertisedIn("ADVERTISE_CLIENT_URLS");

    public IEnumerable<MemberFolder> Copies => WithCopiesIn(Cluster).Where(one => one.IsCopyOf(this));

    /// <summary>Leaves out a copy such as <c>m2.old</c>, whose host may no longer be trusted with keys.</summary>
    public static MemberFolder[] In(string cluster)
    {
        var all = WithCopiesIn(cluster);
        return [.. all.Where(one => !all.Any(one.IsCopyOf))];
    }

    public static MemberFolder At(string path)
    {
        var folder = Path.TrimEndingDirectorySeparator(path);
        return new(Path.GetDirectoryName(folder) ?? "", Path.GetFileName(folder));
    }

    public static bool IsPlainName(string file)
        => file.All(static one => char.IsAsciiLetterOrDigit(one) || one is '.' or '_' or '-');

    public static ConfigException NoneIn(string cluster) => new(
        $"{cluster} has no member's folder; check --out, or copy /etc/etcd of each host back to its member's folder. "
        + "'init member' and 'init replace' can also write them again, given a --member NAME=HOST for every member");

    public bool Has(string file) => File.Exists(Path.Combine(Location, file));

    /// <summary>The peer URL counts too, because the operator may have given clients another name.</summary>
    public bool IsAt(string host) => host.Equals(Member.Host, StringComparison.OrdinalIgnoreCase)
        || host.Equals(AdvertisedIn("INITIAL_ADVERTISE_PEER_URLS").Host, StringComparison.OrdinalIgnoreCase);

    public string[] HostsOf(string kind)
        => Has($"{kind}.pem") ? CertificateFile.Read(Path.Combine(Location, $"{kind}.pem")).Hosts : [];

    public string Setting(string name) => Find(name)
        ?? throw new ConfigException($"{Path.Combine(Location, SettingsFile)} lacks ETCD_{name}; put that line back");

    public string? Find(string name)
        => Lines.LastOrDefault(line => Sets(line, name))?.Split('=', 2)[1].Trim('"', '\'', ' ');

    public void Set(string name, string value)
    {
        var (old, wanted) = (Find(name), $"ETCD_{name}=\"{value}\"");
        if (old != value)
        {
            var lines = old is null ? Lines.Append(wanted) : Lines.Select(line => Sets(line, name) ? wanted : line);
            FolderFiles.Write(Location, (SettingsFile, string.Join('\n', lines)));
        }
    }

    /// <summary>The name of the member's revocation list.</summary>
    public string ListOf(TrustKind kind)
    {
        var path = Find(kind.ListSetting) is { Length: > 0 } given ? given : OnHost + kind.ListFile;
        var name = Path.GetFileName(path);
        var isInFolder = path == OnHost + name && (name == kind.ListFile || Has(name));
        return IsPlainName(name) && isInFolder ? name : throw new ConfigException(
            $"cannot add to {Name}'s list {path}; copy it to {Path.Combine(Location, kind.ListFile)}, "
            + $"and set ETCD_{kind.ListSetting}={OnHost}{kind.ListFile} in that folder and on the host");
    }

    private static MemberFolder[] WithCopiesIn(string cluster) =>
    [
        .. FolderFiles.Subfolders(cluster)
            .Where(static folder => File.Exists(Path.Combine(folder, SettingsFile)))
            .Select(folder => new MemberFolder(cluster, Path.GetFileName(folder))),
    ];

    private PlannedMember AdvertisedIn(string setting)
        => PlannedMember.Parse($"{Name}={Setting(setting).Split(',')[0].Split("://")[^1]}");

    private bool IsCopyOf(MemberFolder other)
        => other != this && Find("NAME") == other.Name && other.Find("NAME") == other.Name;

    private static bool Sets(string line, string name)
        => line.TrimStart().StartsWith($"ETCD_{name}=", StringComparison.Ordinal);
}
