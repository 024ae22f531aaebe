using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using ActorEtcd.Host.Client.Tls;
using ActorEtcd.Host.Config;

namespace ActorEtcd.Host.Tools.Init;

/// <summary>
/// <c>init old-member</c>, which finds the member that a replacement removes. Its successor gets the same name and
/// perhaps the same address, so a repeated step would remove that too. But <c>init replace</c> has revoked the old
/// member's keys, so a member that serves with valid ones is the successor.
/// </summary>
internal sealed class OldMember(MemberFolder folder, TextWriter notes)
{
    public const string Usage = """
          etcdctl member list | actor-etcd init old-member DIR/MEMBER FORMER-PEER-URL
              Print the id of a replaced member, unless it serves with valid keys. This connects to that member.
        """;

    private static readonly TimeSpan HandshakeTimeout = TimeSpan.FromSeconds(10);

    /// <param name="list">The output of <c>etcdctl member list</c>.</param>
    /// <param name="formerUrl">Finds a member that has never started, which has no name in the list.</param>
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
            if (neverStarted || (name == folder.Name && !await ServesWithValidKeysAsync(clientUrls)))
            {
                ids.Add(id);
            }
        }

        return [.. ids];

        static bool IsMemberRow(string[] row) => row is [_, "started" or "unstarted", _, _, _, ..];
    }

    private async Task<bool> ServesWithValidKeysAsync(string clientUrls)
    {
        var ledger = TrustDomain.Of(folder.Cluster, DateTimeOffset.UtcNow, days: 1).Ledger;
        foreach (var url in clientUrls.Split(',', StringSplitOptions.RemoveEmptyEntries))
        {
            if (await CertificateAtAsync(new Uri(url)) is { } shown
                && shown.Holder == new Holder(folder.Name, IsMember: true) && !ledger.IsRevoked(shown))
            {
                await notes.WriteLineAsync($"{folder.Name} at {url} already has valid keys, so it stays a member.");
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
        using var connection = new TcpClient();
        try
        {
            await connection.ConnectAsync(url.IdnHost, url.Port, deadline.Token);
            await using var tls = await ClientHandshake.MakeAsync(connection.GetStream(), options, deadline.Token);
            return CertificateFile.Of((X509Certificate2)tls.RemoteCertificate!, url.OriginalString);
        }
        catch (Exception failure) when (failure is SocketException or IOException or AuthenticationException
            or OperationCanceledException)
        {
            return null;
        }
    }

    private string OfAdmin(string file) => Path.Combine(folder.Cluster, ClusterFolder.Admin, file);
}
