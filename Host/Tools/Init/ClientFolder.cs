using System.Security.Cryptography;
using System.Text.RegularExpressions;
using ActorEtcd.Host.Client.Tls;
using ActorEtcd.Persistence.Files;

namespace ActorEtcd.Host.Tools.Init;

/// <summary>Writes the folders of administrators, applications and gRPC proxies.</summary>
internal static partial class ClientFolder
{
    private const string Variables = "env";
    private const string NoPassword = "unset ETCDCTL_USER ETCDCTL_PASSWORD";

    public static IEnumerable<string> In(string cluster) => FolderFiles
        .Subfolders(Path.Combine(cluster, ClusterFolder.Clients))
        .Prepend(Path.Combine(cluster, ClusterFolder.Admin))
        .Where(Directory.Exists);

    public static void Write(TrustDomain domain, string folder, string user, string endpoints, bool hasPassword)
    {
        FolderFiles.CheckAbsent(folder);
        var login = hasPassword
            ? $"export ETCDCTL_USER=\"{user}\" ETCDCTL_PASSWORD=\"$(cat \"$etcd_files/password\")\""
            : NoPassword;
        var variables = $$"""
            # Source this file in bash or zsh to run etcdctl as {{user}}. The folder can be moved.
            etcd_files=$(CDPATH= cd -- "$(dirname -- "${BASH_SOURCE:-$0}")" > /dev/null && pwd)
            export ETCDCTL_ENDPOINTS="{{endpoints}}"
            export ETCDCTL_CACERT="$etcd_files/ca.pem"
            export ETCDCTL_CERT="$etcd_files/client.pem"
            export ETCDCTL_KEY="$etcd_files/client-key.pem"
            {{login}}
            unset etcd_files
            """;
        var subject = new Holder(user, IsMember: false).Subject(hasPassword ? null : user);
        var pair = FolderFiles.Pair("client", domain.Authority(TrustKind.Client).Issue(subject));
        FolderFiles.Write(folder, [domain.Bundle(TrustKind.Client), .. pair, (Variables, variables)]);
        if (hasPassword)
        {
            FolderFiles.Write(folder, ("password", RandomNumberGenerator.GetHexString(32)));

            // The file of 0.4.0 would leave this login in force in the administrator's shell.
            Edit(
                Path.Combine(domain.Home, ClusterFolder.Admin),
                static old => old.Contains("ETCDCTL_USER", StringComparison.Ordinal) ? old : $"{old}\n{NoPassword}");
        }
    }

    public static void WriteProxy(TrustDomain domain, string folder, PlannedMember proxy, FurtherNames names)
    {
        FolderFiles.CheckAbsent(folder);
        var issuer = domain.Authority(TrustKind.Client);
        var subject = new Holder(proxy.Name, IsMember: false).Subject(user: null);
        FolderFiles.Write(folder, [
            domain.Bundle(TrustKind.Client),
            .. FolderFiles.Pair("client", issuer.Issue(subject)),
            .. FolderFiles.Pair("server", issuer.Issue(subject, [proxy.Host, .. names.Shared])),
        ]);
        DurableFiles.Replace(Path.Combine(folder, TrustKind.Client.ListFile), domain.RevocationLists(TrustKind.Client));
    }

    /// <summary>A client whose endpoints are not root's, such as a load balancer's, keeps them.</summary>
    public static void UpdateEndpoints(string cluster, string endpoints)
    {
        string? before = null;
        foreach (var folder in In(cluster))
        {
            Edit(folder, text => Endpoints().Replace(text, Updated));
        }

        string Updated(Match found) => found.Value == (before ??= found.Value) ? endpoints : found.Value;
    }

    private static void Edit(string folder, Func<string, string> edit)
    {
        var path = Path.Combine(folder, Variables);
        if (File.Exists(path) && File.ReadAllText(path) is var text && edit(text) is var edited && edited != text)
        {
            FolderFiles.Write(folder, (Variables, edited));
        }
    }

    [GeneratedRegex("(?<=^export ETCDCTL_ENDPOINTS=\")[^\"]*", RegexOptions.Multiline)]
    private static partial Regex Endpoints();
}
