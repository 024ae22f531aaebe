using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Config;
using ActorEtcd.Members;

namespace ActorEtcd.Host.Server;

/// <summary>Whom a member asks for revocations: the other members, and a standby's source.</summary>
internal sealed class RevocationSources(ServerOptions options, MemberId self, MemberTable atStart)
{
    private volatile MemberTable _members = atStart;
    private MemberTable? _atStart = atStart;
    private ClientTls? _tls;

    public void Changed(MemberTable members) => _members = members;

    public IEnumerable<(Uri Url, ClientTls? Tls)> Next()
        => OtherMembers().Concat(options.Standby is { } standby ? Of(standby.Endpoints, standby.Tls) : []);

    public IEnumerable<(Uri Url, ClientTls? Tls)> OtherMembers()
    {
        _tls ??= LoadTls();

        // While the log is replayed, the member list can be older than that of the start.
        var members = _members.Members.Values.Concat((_atStart ?? _members).Members.Values);
        _atStart = null;
        var others = members.Where(one => one.Id != self)
            .SelectMany(static one => one.ClientUrls)
            .Select(url => (url, _tls));
        return Secured(others);
    }

    public static IEnumerable<(Uri Url, ClientTls? Tls)> Of(IEnumerable<ClientEndpoint> endpoints, ClientTls? tls)
        => Secured(endpoints
            .Where(one => one.IsSecure ?? tls is not null)
            .Select(one => (one.IsSecure is null ? $"https://{one.Text}" : one.Text, tls)));

    private ClientTls? LoadTls()
    {
        if (options.ClientTls is not { Outgoing: var (certificate, key), TrustedAuthorities: var authorities })
        {
            return null;
        }

        try
        {
            return ClientTls.Load(certificate, key, authorities ?? "", "", skipsVerification: false, isDefault: true);
        }
        catch (CtlException)
        {
            // The listener that uses the file reports this.
            return null;
        }
    }

    private static IEnumerable<(Uri Url, ClientTls? Tls)> Secured(IEnumerable<(string Text, ClientTls? Tls)> all)
    {
        foreach (var (text, tls) in all)
        {
            if (Uri.TryCreate(text, UriKind.Absolute, out var url) && url.Scheme == Uri.UriSchemeHttps)
            {
                yield return (url, tls);
            }
        }
    }
}
