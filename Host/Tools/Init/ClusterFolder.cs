using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using ActorEtcd.Host.Config;
using ActorEtcd.Persistence.Files;

namespace ActorEtcd.Host.Tools.Init;

/// <summary>
/// The output of <c>init</c>, which is also all of its state: a member is a subfolder with an <c>etcd.conf</c>.
/// Keys are only ever written into new subfolders.
/// </summary>
internal sealed partial class ClusterFolder(string root, DateTimeOffset now, int days)
{
    public const string Admin = "admin";
    public const string Clients = "clients";
    public const string Authorities = "ca";

    private const string SettingsFile = "etcd.conf";

    private CertificateAuthority ClientCa => Authority("ca");

    private CertificateAuthority PeerCa => Authority("peer-ca");

    public void Create(IReadOnlyList<PlannedMember> members)
    {
        CheckDistinct(members);
        if (Directory.Exists(root) && Directory.EnumerateFileSystemEntries(root).Any())
        {
            throw new ConfigException(
                $"{root} is not empty; choose another --out, or use 'init member', 'init client' or 'init renew'");
        }

        var token = RandomNumberGenerator.GetHexString(16, lowercase: true);
        WriteNew(Authorities, [
            .. Pair("ca", CertificateAuthority.CreateRoot($"ActorEtcd client CA {token}", now)),
            .. Pair("peer-ca", CertificateAuthority.CreateRoot($"ActorEtcd peer CA {token}", now)),
        ]);
        foreach (var member in members)
        {
            WriteMember(member, member.Settings(members, token, "new"));
        }

        WriteUser(Admin, "root");
    }

    public void AddMember(PlannedMember member)
    {
        PlannedMember[] cluster = [.. Members(), member];
        CheckDistinct(cluster);
        var model = cluster[0];
        var folder = Path.Combine(root, model.Name);
        var generated = member.Settings(cluster, Setting(model.Name, "INITIAL_CLUSTER_TOKEN"), "existing");
        var lines = File.ReadAllLines(Path.Combine(folder, SettingsFile));

        // Read first, so that an unreadable file leaves no partial folder.
        var copies = Directory.GetFiles(folder, "*", SearchOption.AllDirectories)
            .Where(Inheritance.IsSharedFile)
            .ToDictionary(file => Path.GetRelativePath(folder, file), File.ReadAllBytes);
        WriteMember(member, Inheritance.Settings(member, generated, model, lines));
        foreach (var (name, content) in copies)
        {
            var path = Path.Combine(root, member.Name, name);
            DurableFiles.CreateDirectory(Path.GetDirectoryName(path)!);
            DurableFiles.Replace(path, content);
        }
    }

    public void AddClient(string user, bool hasPassword = false)
    {
        if (!UserName().IsMatch(user))
        {
            throw new ConfigException($"invalid user \"{user}\": use up to 64 letters, digits and . _ - @");
        }

        WriteUser(Path.Combine(Clients, user), user, hasPassword);
    }

    /// <returns>The renewed files.</returns>
    public string[] Renew()
    {
        var clients = Path.Combine(root, Clients);
        string[] folders =
        [
            .. Members().Select(member => Path.Combine(root, member.Name)),
            Path.Combine(root, Admin),
            .. Directory.Exists(clients) ? Directory.GetDirectories(clients) : [],
        ];
        (string File, CertificateAuthority Issuer)[] kinds =
            [("server.pem", ClientCa), ("peer.pem", PeerCa), ("client.pem", ClientCa)];
        var renewed = new Dictionary<string, string>();
        foreach (var (file, issuer) in kinds)
        {
            foreach (var path in folders.Select(folder => Path.Combine(folder, file)).Where(File.Exists))
            {
                renewed[path] = issuer.Renew(File.ReadAllText(path))
                    ?? throw new ConfigException($"{path} is from another CA; move it away. Nothing was renewed");
            }
        }

        foreach (var (path, text) in renewed)
        {
            Write(path, text);
        }

        return [.. renewed.Keys.Order(StringComparer.Ordinal)];
    }

    public PlannedMember[] Members()
    {
        PlannedMember[] members =
        [
            .. (Directory.Exists(root) ? Directory.GetDirectories(root) : [])
                .Where(static folder => File.Exists(Path.Combine(folder, SettingsFile)))
                .Order(StringComparer.Ordinal)
                .Select(folder => ReadMember(Path.GetFileName(folder))),
        ];
        return members.Length > 0
            ? members
            : throw new ConfigException($"{root} has no member's folder; give the --out of the cluster's first init");
    }

    public static void CheckDistinct(IReadOnlyList<PlannedMember> members)
    {
        // Some file systems ignore case.
        var taken = new HashSet<string>(StringComparer.OrdinalIgnoreCase) { Admin, Clients, Authorities };
        foreach (var part in members.SelectMany(static one => new[] { one.Name, one.ClientUrl, one.PeerUrl }))
        {
            if (!taken.Add(part))
            {
                throw new ConfigException(
                    $"{part} is taken; choose another, or first delete the folder of a member that was removed");
            }
        }
    }

    private static (string Name, string Text)[] Pair(string name, (string Certificate, string Key) pair)
        => [($"{name}-key.pem", pair.Key), ($"{name}.pem", pair.Certificate)];

    private static void Write(string path, string text)
        => DurableFiles.Replace(path, Encoding.UTF8.GetBytes(text.ReplaceLineEndings("\n").TrimEnd() + "\n"));

    [GeneratedRegex(@"^\w[\w.@-]{0,63}\z")]
    private static partial Regex UserName();

    private PlannedMember ReadMember(string name)
        => PlannedMember.Parse($"{name}={Setting(name, "ADVERTISE_CLIENT_URLS").Split(',')[0].Split("://")[^1]}");

    private string Setting(string member, string name)
    {
        var (path, prefix) = (Path.Combine(root, member, SettingsFile), $"ETCD_{name}=");
        var found = File.ReadLines(path).LastOrDefault(line => line.StartsWith(prefix, StringComparison.Ordinal));
        return found?[prefix.Length..].Trim('"', '\'', ' ')
            ?? throw new ConfigException($"{path} lacks ETCD_{name}; put that line back");
    }

    private CertificateAuthority Authority(string name)
    {
        var path = Path.Combine(root, Authorities, name);
        return new(File.ReadAllText($"{path}.pem"), File.ReadAllText($"{path}-key.pem"), now, days);
    }

    private void WriteMember(PlannedMember member, string settings)
    {
        // Connections between loopback addresses come from 127.0.0.1.
        string[] hosts = member.IsLoopback ? [member.Host, "127.0.0.1"] : [member.Host];
        WriteNew(member.Name, [
            ("ca.pem", ClientCa.Certificate),
            ("peer-ca.pem", PeerCa.Certificate),
            .. Pair("server", ClientCa.IssueForMember(member.Name, [member.Host, "localhost", "127.0.0.1"])),
            .. Pair("peer", PeerCa.IssueForMember(member.Name, hosts)),
            (SettingsFile, settings),
        ]);
    }

    private void WriteUser(string folder, string user, bool hasPassword = false)
    {
        var login = hasPassword
            ? $"export ETCDCTL_USER=\"{user}\" ETCDCTL_PASSWORD=\"$(cat \"$etcd_files/password\")\""
            : "unset ETCDCTL_USER ETCDCTL_PASSWORD";
        var variables = $$"""
            # Source this file in bash or zsh to run etcdctl as {{user}}. The folder can be moved.
            etcd_files=$(CDPATH= cd -- "$(dirname -- "${BASH_SOURCE:-$0}")" > /dev/null && pwd)
            export ETCDCTL_ENDPOINTS="{{string.Join(',', Members().Select(static member => member.ClientUrl))}}"
            export ETCDCTL_CACERT="$etcd_files/ca.pem"
            export ETCDCTL_CERT="$etcd_files/client.pem"
            export ETCDCTL_KEY="$etcd_files/client-key.pem"
            {{login}}
            unset etcd_files
            """;
        var issuer = ClientCa;
        var pair = Pair("client", issuer.IssueForUser(user, hasPassword));
        (string, string)[] password = hasPassword ? [("password", RandomNumberGenerator.GetHexString(32))] : [];
        WriteNew(folder, [("ca.pem", issuer.Certificate), .. pair, .. password, ("env", variables)]);
    }

    private void WriteNew(string name, (string Name, string Text)[] files)
    {
        var folder = Path.Combine(root, name);
        if (Path.Exists(folder))
        {
            throw new ConfigException($"{folder} exists; use 'init renew', or move it away to get a new key");
        }

        DurableFiles.CreateDirectory(folder);
        foreach (var file in files)
        {
            Write(Path.Combine(folder, file.Name), file.Text);
        }
    }
}
