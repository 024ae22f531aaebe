using ActorEtcd.Host.Config;

namespace ActorEtcd.Host.Server.Config;

/// <summary>How the initial members are discovered. At most one of the three methods is set.</summary>
internal sealed record DiscoveryOptions
{
    /// <summary>Token directory of a v2 discovery service.</summary>
    public string? Url { get; init; }

    /// <summary>Whether to become a proxy, rather than exit, if the cluster is full.</summary>
    public bool FallsBackToProxy { get; init; }

    /// <summary>HTTP proxy on the way to the v2 discovery service.</summary>
    public string? HttpProxy { get; init; }

    /// <summary>DNS domain of SRV records.</summary>
    public string? SrvDomain { get; init; }

    /// <summary>Suffix of the service name in the SRV records.</summary>
    public string? SrvName { get; init; }

    /// <summary>Endpoints of a v3 discovery service.</summary>
    public IReadOnlyList<string> Endpoints { get; init; } = [];

    public string? Token { get; init; }

    public TimeSpan DialTimeout { get; init; }

    public TimeSpan RequestTimeout { get; init; }

    public TimeSpan KeepAliveTime { get; init; }

    public TimeSpan KeepAliveTimeout { get; init; }

    public bool InsecureTransport { get; init; }

    public bool InsecureSkipVerify { get; init; }

    public string? Certificate { get; init; }

    public string? Key { get; init; }

    public string? Authorities { get; init; }

    public string? User { get; init; }

    public string? Password { get; init; }

    /// <summary>Null if the flags list the initial members.</summary>
    /// <exception cref="ConfigException">Discovery methods are mixed, or one is incomplete.</exception>
    public static DiscoveryOptions? Read(FlagValues flags)
    {
        string[] ways = ["discovery", "initial-cluster", "discovery-srv", "discovery-endpoints"];
        if (ways.Count(name => flags.Text(name).Length > 0) > 1)
        {
            throw new ConfigException(
                "multiple discovery or bootstrap flags are set. Choose one of \"initial-cluster\", \"discovery\", \"discovery-endpoints\" or \"discovery-srv\"");
        }

        string[] third = ["discovery-endpoints", "discovery-token", "discovery-cert", "discovery-key", "discovery-cacert", "discovery-user", "discovery-password"];
        if (flags.Text("discovery-proxy").Length > 0 && third.Any(name => flags.Text(name).Length > 0))
        {
            throw new ConfigException(
                "both v2 discovery settings (discovery, discovery-proxy) and v3 discovery settings (discovery-token, discovery-endpoints, "
                + "discovery-cert, discovery-key, discovery-cacert, discovery-user, discovery-password) are set");
        }

        if ((flags.Text("discovery-token").Length > 0) != (flags.List("discovery-endpoints").Count > 0))
        {
            throw new ConfigException("both --discovery-token and --discovery-endpoints must be set");
        }

        return ways.Any(name => name != "initial-cluster" && flags.Text(name).Length > 0) ? Of(flags) : null;
    }

    private static DiscoveryOptions Of(FlagValues flags) => new()
    {
        Url = flags.TextOrNull("discovery"),
        FallsBackToProxy = flags.Text("discovery-fallback") == "proxy",
        HttpProxy = flags.TextOrNull("discovery-proxy"),
        SrvDomain = flags.TextOrNull("discovery-srv"),
        SrvName = flags.TextOrNull("discovery-srv-name"),
        Endpoints = flags.List("discovery-endpoints"),
        Token = flags.TextOrNull("discovery-token"),
        DialTimeout = flags.Interval("discovery-dial-timeout"),
        RequestTimeout = flags.Interval("discovery-request-timeout"),
        KeepAliveTime = flags.Interval("discovery-keepalive-time"),
        KeepAliveTimeout = flags.Interval("discovery-keepalive-timeout"),
        InsecureTransport = flags.Switch("discovery-insecure-transport"),
        InsecureSkipVerify = flags.Switch("discovery-insecure-skip-tls-verify"),
        Certificate = flags.TextOrNull("discovery-cert"),
        Key = flags.TextOrNull("discovery-key"),
        Authorities = flags.TextOrNull("discovery-cacert"),
        User = flags.TextOrNull("discovery-user"),
        Password = flags.TextOrNull("discovery-password"),
    };
}
