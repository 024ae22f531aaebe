using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using ActorEtcd.Host.Client.Dialing;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.SrvRecords;
using ActorEtcd.Host.Client.Tls;
using ActorEtcd.Host.Client.Tls.Platform;

namespace ActorEtcd.Host.Tools.Proxy;

/// <summary>Discovers the TCP gateway's endpoints from DNS SRV records.</summary>
/// <param name="domain">The domain to query.</param>
/// <param name="serviceName">An optional suffix for the SRV service name.</param>
/// <param name="warn">Receives a warning for each ignored endpoint.</param>
internal sealed class GatewayEndpoints(string domain, string serviceName, Action<string> warn)
{
    private static readonly TimeSpan DialTimeout = TimeSpan.FromSeconds(5);

    /// <exception cref="IOException">No SRV records were found.</exception>
    /// <param name="acceptsInsecure">Whether to accept plaintext endpoints and skip certificate checks.</param>
    /// <param name="authorities">The CA file for verifying TLS endpoints; empty skips verification.</param>
    public IReadOnlyList<SrvEntry> Find(bool acceptsInsecure, string authorities)
    {
        var failures = new List<string>();
        var secure = Ask("etcd-client-ssl", failures);
        var insecure = Ask("etcd-client", failures);
        if (secure.Count + insecure.Count == 0)
        {
            throw new IOException("dns lookup errors: " + string.Join(" and ", failures));
        }

        if (acceptsInsecure)
        {
            return [.. secure, .. insecure];
        }

        foreach (var record in insecure)
        {
            warn($"ignoring discovered insecure endpoint {record.Target}:{record.Port}");
        }

        return authorities.Length == 0 ? secure : [.. secure.Where(record => IsVerified(record, authorities))];
    }

    private List<SrvEntry> Ask(string service, List<string> failures)
    {
        // For the random ids of the queries.
        OpenSslLibrary.Require();
        var suffix = serviceName.Length > 0 ? "-" + serviceName : string.Empty;
        try
        {
            return [.. SrvQuery.Ask($"_{service}{suffix}._tcp.{domain}")];
        }
        catch (IOException failure)
        {
            failures.Add(failure.Message);
            return [];
        }
    }

    private bool IsVerified(SrvEntry record, string authorities)
    {
        var options = ClientTls.Load("", "", authorities, "", skipsVerification: false, isDefault: true).OptionsFor(record.Target, otherName: domain);
        options.ApplicationProtocols = null;
        try
        {
            using var limit = new CancellationTokenSource(DialTimeout);
            var target = new DnsEndPoint(record.Target, record.Port);
            using var client = Dialer.ConnectAsync(target, limit.Token).GetAwaiter().GetResult();
            client.ReceiveTimeout = client.SendTimeout = (int)DialTimeout.TotalMilliseconds;
            ClientHandshake.Make(new NetworkStream(client), options).Dispose();
            return true;
        }
        catch (Exception failure) when (failure is SocketException or IOException or AuthenticationException
            or OperationCanceledException)
        {
            var reason = failure is OperationCanceledException ? "connection timed out"
                : failure.GetBaseException().Message;
            warn($"ignoring discovered endpoint {record.Target}:{record.Port}: {reason}");
            return false;
        }
    }
}
