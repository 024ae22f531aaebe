using System.Net;
using System.Net.Sockets;
using ActorEtcd.Host.Client.Tls;
using ActorEtcd.Host.Server.Net.Tls;
using ActorEtcd.Host.Server.Startup;
using ActorEtcd.Members;
using ActorEtcd.Specs.Host.Member.Transport;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Support;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;
using EtcdMember = ActorEtcd.Members.Member;

namespace ActorEtcd.Specs.Host.Server;

/// <summary>Peer TLS: an invalid certificate closes the connection and is logged.</summary>
public sealed class PeerTlsSpec : IAsyncLifetime, IDisposable
{
    private static readonly TimeSpan Past = TimeSpan.FromHours(1);

    private readonly TempDir _dir = new();
    private readonly TestAuthority _authority;
    private readonly EtcdMember _one = PeerSystem.NewMember(1, "https");
    private readonly EtcdMember _two = PeerSystem.NewMember(2, "https");
    private readonly List<PeerEnd> _ends = [];

    public PeerTlsSpec() => _authority = new TestAuthority(_dir.Path, "authority");

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (var end in _ends)
        {
            await end.DisposeAsync();
        }
    }

    public void Dispose()
    {
        _authority.Dispose();
        _dir.Dispose();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Member_with_an_expired_certificate_is_reached_as_soon_as_it_has_a_new_one(bool isCaller)
    {
        _authority.Issue("one", validFor: isCaller ? Past : null);
        _authority.Issue("two", validFor: isCaller ? null : Past);
        var one = Start(_one, "one");
        var two = Start(_two, "two");
        one.ActorOf(two).Tell("anything", one.Root);
        await one.WarnsAsync("prober detected unhealthy status of remote peer 2");
        await (isCaller ? two : one).WarnsAsync("certificate has expired or is not yet valid");

        _authority.Issue("one");
        _authority.Issue("two");
        await one.ReachAsync(two);
    }

    [Fact]
    public async Task Callers_that_end_or_stall_in_the_handshake_block_no_other_caller()
    {
        _authority.Issue("one");
        _authority.Issue("two");
        var two = Start(_two, "two", "akka.remote.etcd { handshake-timeout = 500ms, handshakes-max = 4 }");
        for (var call = 0; call < 8; call++)
        {
            using var stranger = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            await stranger.ConnectAsync(IPAddress.Loopback, new Uri(_two.PeerUrls[0]).Port);
            await stranger.SendAsync(new byte[] { 0x16, 0x03, 0x01, 0x02, 0x00, 0x01 });
            if (call % 2 == 0)
            {
                await UntilClosedAsync(stranger);
            }
        }

        await Start(_one, "one").ReachAsync(two);
    }

    private static async Task UntilClosedAsync(Socket stranger)
    {
        try
        {
            Assert.Equal(0, await stranger.ReceiveAsync(new byte[1]));
        }
        catch (SocketException closed) when (closed.SocketErrorCode == SocketError.ConnectionReset)
        {
            // The member closed the connection with unread data.
        }
    }

    private PeerEnd Start(EtcdMember member, string name, string config = "")
    {
        var path = Path.Combine(_dir.Path, name);
        var files = new TlsFiles($"{path}.pem", $"{path}-key.pem", _authority.Path, RequireClientCertificate: true) { Protocol = TlsProtocol.Default };
        var tls = new PeerTls(new PeerTlsRules(files, isAutomatic: false, skipsAddresses: false, new SystemNameResolver(), NullLogger.Instance));
        var peers = new PeerBook(MemberTable.Of(PeerSystem.ClusterId, [_one, _two]));
        var end = new PeerEnd(PeerSystem.SetupOf(member, peers, tls), config);
        _ends.Add(end);
        return end;
    }
}
