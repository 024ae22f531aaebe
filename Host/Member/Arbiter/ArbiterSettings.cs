using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Tls;
using ActorEtcd.Host.Config;
using ActorEtcd.Host.Member.Backup;

namespace ActorEtcd.Host.Member.Arbiter;

/// <summary>Where a pair's record is kept. Flags and HOCON keys have the same names and are both read here.</summary>
/// <param name="Prefix">What the keys begin with; it is empty or ends in a slash.</param>
internal sealed record ArbiterSettings(string Prefix)
{
    public const string Name = "arbiter";
    public const string InOwnCluster = "leads to this cluster itself; name a store that needs neither member";

    public static readonly string[] TlsNames = ["arbiter-cacert", "arbiter-cert", "arbiter-key"];
    public static readonly string[] CredentialNames = [.. TlsNames, "arbiter-user", "arbiter-password-file"];

    private const string Expected = "expected https://HOST:PORT/PREFIX of another etcd, or s3://BUCKET/PREFIX";

    /// <summary>Null unless the arbiter is a bucket.</summary>
    public BackupUrl? Bucket { get; init; }

    public IReadOnlyList<ClientEndpoint> Endpoints { get; init; } = [];

    public ClientTls? Tls { get; init; }

    public string User { get; init; } = "";

    public SecretFile? PasswordFile { get; init; }

    /// <summary>Null without an arbiter. No message quotes the URL, which may hold a password by mistake.</summary>
    /// <param name="scope">What precedes a setting's name in messages.</param>
    /// <param name="text">The value of a setting; empty if it has none.</param>
    /// <param name="clientUrls">Those known to belong to the pair.</param>
    /// <exception cref="ConfigException">A value is invalid, or a file cannot be read.</exception>
    public static ArbiterSettings? Read(
        string scope, Func<string, string> text, bool hasPreVote, IEnumerable<string> clientUrls)
    {
        if (text(Name).Trim() is not { Length: > 0 } urls)
        {
            return null;
        }

        var (setting, files) = (scope + Name, new CredentialFiles(scope + Name));
        var place = urls.StartsWith("s3://", StringComparison.OrdinalIgnoreCase)
            ? InBucket(urls, setting)
            : InEtcd(urls, setting);
        var own = clientUrls.Select(static url => ClientEndpoint.Parse(url).Address);
        var isPlain = place.Endpoints.Any(static endpoint => endpoint.IsSecure == false);
        string? Given(string[] names) => Array.Find(names, name => text(name).Length > 0);
        var refusal = place switch
        {
            _ when !hasPreVote => $"needs {scope}pre-vote, so that a returning member does not disrupt the other",
            _ when place.Endpoints.Any(endpoint => own.Contains(endpoint.Address)) => InOwnCluster,
            { Bucket: not null } when Given(CredentialNames) is { } name =>
                $"is a bucket, which takes its credentials from the AWS variables; remove {scope}{name}",
            _ when isPlain && Given(TlsNames) is { } name => $"uses http, which {scope}{name} cannot protect",
            _ => null,
        };
        return refusal is not null ? throw new ConfigException($"{setting} {refusal}") : place with
        {
            Tls = files.Tls(text("arbiter-cert"), text("arbiter-key"), text("arbiter-cacert")),
            User = text("arbiter-user"),
            PasswordFile = files.Password(text("arbiter-user"), text("arbiter-password-file")),
        };
    }

    private static ArbiterSettings InBucket(string url, string setting) =>
        url.Contains(',', StringComparison.Ordinal) ? throw new ConfigException($"{setting} takes only one bucket")
        : BackupUrl.Parse(url, out var refusal) is { } bucket ? new(bucket.Path) { Bucket = bucket }
        : throw new ConfigException($"{setting} is invalid: {refusal}");

    private static ArbiterSettings InEtcd(string list, string setting)
    {
        Uri[] urls = [.. list.Split(',', StringSplitOptions.TrimEntries).Select(url => UrlOf(url, setting))];
        var prefixes = urls.Select(static url => Uri.UnescapeDataString(url.AbsolutePath[1..]).TrimEnd('/'));
        if (prefixes.Where(static path => path.Length > 0).Distinct().ToArray() is not [var prefix])
        {
            throw new ConfigException($"{setting} needs one key prefix, as in https://10.0.0.9:2379/pairs");
        }

        return new(prefix + '/')
        {
            Endpoints = [.. urls.Select(static url => ClientEndpoint.Parse($"{url.Scheme}://{url.Host}:{url.Port}"))],
        };
    }

    private static Uri UrlOf(string text, string setting)
    {
        var refusal = (Uri.TryCreate(text, UriKind.Absolute, out var url) ? url : null) switch
        {
            _ when text.Contains('@', StringComparison.Ordinal) =>
                $"takes no credentials; use {setting}-user and {setting}-password-file",
            { Scheme: "file" or "nfs" or "smb" } =>
                $"cannot be a directory or a file share, which has no reliable compare-and-swap; {Expected}",
            { Scheme: "http" or "https", Port: > 0 and var port, Query: "", Fragment: "" }
                when text.Contains($":{port}", StringComparison.Ordinal) => null,
            _ => $"is invalid: {Expected}",
        };
        return refusal is null ? url! : throw new ConfigException($"{setting} {refusal}");
    }
}
