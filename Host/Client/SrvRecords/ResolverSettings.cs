using System.Collections.Immutable;
using System.Globalization;
using System.Net;

namespace ActorEtcd.Host.Client.SrvRecords;

/// <summary>
/// How this machine looks up names, as etcd reads it from <c>/etc/resolv.conf</c>. .NET reads only the servers there.
/// </summary>
internal sealed record ResolverSettings
{
    public const int DefaultPort = 53;

    private const int ServersMax = 3;

    /// <summary>The name servers, in query order.</summary>
    public ImmutableArray<IPEndPoint> Servers { get; init; } =
        [new(IPAddress.Loopback, DefaultPort), new(IPAddress.IPv6Loopback, DefaultPort)];

    /// <summary>The search domains.</summary>
    public ImmutableArray<string> Search { get; init; } = [];

    /// <summary>A name with fewer dots is looked for in the domains first.</summary>
    public int Dots { get; init; } = 1;

    /// <summary>The timeout per server.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The number of attempts per server.</summary>
    public int Attempts { get; init; } = 2;

    public static ResolverSettings Parse(IEnumerable<string> lines)
    {
        var settings = new ResolverSettings();
        var servers = new List<IPEndPoint>();
        foreach (var line in lines)
        {
            switch (line.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries))
            {
                case ["nameserver", var text, ..] when servers.Count < ServersMax && IPAddress.TryParse(text, out var address):
                    servers.Add(new IPEndPoint(address, DefaultPort));
                    break;
                case ["domain", var domain, ..]:
                    settings = settings with { Search = [domain] };
                    break;
                case ["search", .. var domains]:
                    settings = settings with { Search = [.. domains] };
                    break;
                case ["options", .. var options]:
                    settings = options.Aggregate(settings, With);
                    break;
            }
        }

        return servers.Count == 0 ? settings : settings with { Servers = [.. servers] };
    }

    /// <summary>The fully qualified names to query, in order.</summary>
    public IEnumerable<string> NamesOf(string name)
    {
        if (name.EndsWith('.'))
        {
            return [name];
        }

        var found = Search.Select(domain => $"{name}.{domain.Trim('.')}.");
        return name.Count(static c => c == '.') >= Dots ? found.Prepend(name + '.') : found.Append(name + '.');
    }

    private static ResolverSettings With(ResolverSettings settings, string option)
    {
        var parts = option.Split(':', 2);
        return parts.Length == 2 && int.TryParse(parts[1], NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? parts[0] switch
            {
                "ndots" => settings with { Dots = Math.Min(number, 15) },
                "timeout" => settings with { Timeout = TimeSpan.FromSeconds(Math.Clamp(number, 1, 30)) },
                "attempts" => settings with { Attempts = Math.Clamp(number, 1, 5) },
                _ => settings,
            }
            : settings;
    }
}
