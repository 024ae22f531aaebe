using ActorEtcd.Host.Config;

namespace ActorEtcd.Host.Server.Config;

/// <summary>Access restrictions for plain HTTP (etcd: <c>--cors</c>, <c>--host-whitelist</c>).</summary>
/// <param name="Origins">Origins whose scripts may read responses; empty or <c>*</c> for all.</param>
/// <param name="Hosts">Host names to which a request without TLS may be addressed; empty or <c>*</c> for all.</param>
internal sealed record HttpAccess(IReadOnlyCollection<string> Origins, IReadOnlyCollection<string> Hosts)
{
    private const string Any = "*";

    public static readonly HttpAccess All = new([], []);

    /// <summary>The <c>Access-Control-Allow-Origin</c> value for a request; null if its origin is not allowed.</summary>
    public string? AllowedOrigin(string? origin)
        => Origins.Count == 0 || Origins.Contains(Any) ? Any : origin is not null && Origins.Contains(origin) ? origin : null;

    public bool IsAllowedHost(string host) => Hosts.Count == 0 || Hosts.Contains(Any) || Hosts.Contains(host);

    public static HttpAccess Read(FlagValues flags) => new(flags.List("cors"), flags.List("host-whitelist"));
}
