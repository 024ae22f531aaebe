using System.Net;
using System.Net.Sockets;

namespace ActorEtcd.Host.Client.SrvRecords;

/// <summary>
/// Asks the name servers of this machine for SRV records, or those that <see cref="ServersVariable"/> names instead, as
/// addresses with ports, separated by commas.
/// </summary>
internal static class SrvQuery
{
    public const string ServersVariable = "ACTOR_ETCD_DNS_SERVERS";

    private const string ResolverFile = "/etc/resolv.conf";

    /// <exception cref="IOException">No server responds, or the name has no SRV records.</exception>
    public static IReadOnlyList<SrvEntry> Ask(string name) => Ask(name, SettingsOfMachine());

    /// <exception cref="IOException">No server responds, or the name has no SRV records.</exception>
    internal static IReadOnlyList<SrvEntry> Ask(string name, ResolverSettings settings)
    {
        var reason = string.Empty;
        foreach (var whole in settings.NamesOf(name))
        {
            (var records, reason) = AskServers(whole, settings);
            if (records.Count > 0)
            {
                return records;
            }
        }

        throw new IOException($"lookup {name} {reason}");
    }

    /// <summary>
    /// Tries the servers in turn, with retries, until one returns records or NXDOMAIN. .NET would stop at the first
    /// that responds, even with a failure.
    /// </summary>
    private static (List<SrvEntry> Records, string Reason) AskServers(string name, ResolverSettings settings)
    {
        var reason = string.Empty;
        foreach (var server in Enumerable.Repeat(settings.Servers, settings.Attempts).SelectMany(static servers => servers))
        {
            try
            {
                using var resolver = new DnsResolver(new DnsResolverOptions { Servers = [server] });
                using var limit = new CancellationTokenSource(settings.Timeout);
                var response = resolver.ResolveSrvAsync(name, limit.Token).GetAwaiter().GetResult();
                reason = $"on {server}: {ReasonOf(response.ResponseCode)}";
                if (response.Records.Count > 0 || response.ResponseCode == DnsResponseCode.NxDomain)
                {
                    return (EntriesOf(response.Records), reason);
                }
            }
            catch (ArgumentException invalid)
            {
                throw new IOException($"lookup {name}: invalid domain name", invalid);
            }
            catch (Exception silence) when (silence is OperationCanceledException or TimeoutException)
            {
                reason = $"on {server}: i/o timeout";
            }
            catch (Exception failure)
                when (failure is SocketException or IOException or InvalidDataException or NotSupportedException)
            {
                reason = $"on {server}: {failure.Message}";
            }
        }

        return ([], reason);
    }

    private static List<SrvEntry> EntriesOf(IEnumerable<SrvRecord> records) =>
    [
        .. records.OrderBy(static one => one.Priority)
            .ThenByDescending(static one => one.Weight)
            .Select(static one => new SrvEntry(one.Priority, one.Weight, one.Port, one.Target.TrimEnd('.'))),
    ];

    private static string ReasonOf(DnsResponseCode code)
        => code is DnsResponseCode.NoError or DnsResponseCode.NxDomain ? "no such host" : $"server misbehaving: {code}";

    private static ResolverSettings SettingsOfMachine()
    {
        if (Environment.GetEnvironmentVariable(ServersVariable) is { Length: > 0 } given)
        {
            return new ResolverSettings { Servers = [.. given.Split(',', StringSplitOptions.TrimEntries).Select(ServerOf)] };
        }

        return ResolverSettings.Parse(File.Exists(ResolverFile) ? File.ReadLines(ResolverFile) : []);
    }

    private static IPEndPoint ServerOf(string text)
    {
        if (!IPEndPoint.TryParse(text, out var server))
        {
            throw new IOException($"{ServersVariable}: invalid address \"{text}\", expected ip:port");
        }

        return server.Port == 0 ? new IPEndPoint(server.Address, ResolverSettings.DefaultPort) : server;
    }
}
