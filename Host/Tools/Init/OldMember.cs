using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using ActorEtcd.Host.Client.Dialing;
using ActorEtcd.Host.Client.Tls;
using ActorEtcd.Host.Config;

namespace ActorEtcd.Host.Tools.Init;

/// <summary>
/// <c>init old-member</c>, which finds the member that a replacement removes. Its successor gets the same name, so a
/// repeated step would remove that too. They differ in their address, or else only in their keys, which
/// <c>init replace</c> has revoked for the old one.
/// </summary>
internal sealed class OldMember(MemberFolder folder, TextWriter notes)
{
    public const string Usage = """
          etcdctl member list | actor-etcd init old-member DIR/MEMBER FORMER-PEER-URL
              Print the id of a replaced member, but not its successor's. This may connect to that member.
        """;

    private static readonly TimeSpan HandshakeTimeout = TimeSpan.FromSeconds(10);

    /// <param name="list">The output of <c>etcdctl member list</c>.</param>
    /// <param name="formerUrl">The old member's peer URL. If it has never started, it has no name in the list.</param>
    /// <returns>Empty if nobody is left to remove.</returns>
    public async Task<string[]> FindAsync(string list, string formerUrl)
    {
        string[][] rows = [.. list.Split('\n').Select(static line => line.Split(", ")).Where(IsMemberRow)];
        if (rows.Length == 0)
        {
            throw new ConfigException("the input lists no member. Correct any error above, and repeat the step");
        }

        List<string> ids = [];
        foreach (var row in rows)
        {
            var (id, name, peerUrls, clientUrls) = (row[0], row[2], row[3], row[4]);
            var neverStarted = name.Length == 0 && peerUrls == formerUrl;
            var isAtNewAddress = peerUrls != formerUrl && peerUrls == folder.Setting("INITIAL_ADVERTISE_PEER_URLS");
            if (name == folder.Name && (isAtNewAddress || await ServesWithValidKeysAsync(peerUrls, clientUrls)))
            {
                await notes.WriteLineAsync($"{name} at {peerUrls} has the folder's address or keys, and stays.");
            }
            else if (name == folder.Name || neverStarted)
            {
                ids.Add(id);
            }
        }

        return [.. ids];

        static bool IsMemberRow(string[] row) => row is [_, "started" or "unstarted", _, _, _, ..];
    }

    private async Task<bool> ServesWithValidKeysAsync(string peerUrls, string clientUrls)
    {
        // Clients may get a name that the workstation lacks. Members of init serve them on the port before the peers'.
        var direct = new UriBuilder(peerUrls.Split(',')[0]);
        direct.Port--;
        var advertised = clientUrls.Split(',', StringSplitOptions.RemoveEmptyEntries).Select(url => new Uri(url));
        var ledger = TrustDomain.Of(folder.Cluster, DateTimeOffset.UtcNow, days: 1).Ledger;
        foreach (var url in advertised.Append(direct.Uri).Distinct())
        {
            if (await CertificateAtAsync(url) is { } shown
                && shown.Holder == new Holder(folder.Name, IsMember: true) && !ledger.IsRevoked(shown))
            {
                return true;
            }
        }

        return false;
    }

    /// <returns>Null unless a server with a certificate of the cluster's CA responds.</returns>
    private async Task<CertificateFile?> CertificateAtAsync(Uri url)
    {
        var files = new TlsFiles(OfAdmin("client.pem"), OfAdmin("client-key.pem"), OfAdmin(TrustKind.Client.Bundle))
        {
            Protocol = TlsProtocol.Default,
        };
        var options = new TlsClientContext(files, skipsVerification: false).OptionsFor(url.IdnHost);
        using var deadline = new CancellationTokenSource(HandshakeTimeout);
        try
        {
            await using var connection = await Dialer.OpenAsync(new DnsEndPoint(url.IdnHost, url.Port), deadline.Token);
            await using var tls = await ClientHandshake.MakeAsync(connection, options, deadline.Token);
            return CertificateFile.Of((X509Certificate2)tls.RemoteCertificate!, url.OriginalString);
        }
        catch (Exception failure) when (failure is SocketException or IOException or AuthenticationException
            or OperationCanceledException)
        {
            var reason = deadline.IsCancellationRequested ? "no response" : failure.Message;
            await notes.WriteLineAsync($"{folder.Name} does not serve at {url.Authority}: {reason}");
            return null;
        }
    }

    private string OfAdmin(string file) => Path.Combine(folder.Cluster, ClusterFolder.Admin, file);
}
