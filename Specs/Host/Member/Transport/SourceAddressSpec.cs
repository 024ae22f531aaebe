using System.Net;
using System.Net.Sockets;
using ActorEtcd.Host.Member.Transport;
using ActorEtcd.Members;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Transport;

/// <summary>The gate <c>SetMemberLocalAddr</c>: connections to peers come from the member's own address.</summary>
public sealed class SourceAddressSpec : IDisposable
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(60);
    private static readonly IPAddress Source = IPAddress.Parse("127.0.0.2");

    private readonly TcpListener _peer = new(IPAddress.Loopback, 0);

    public SourceAddressSpec() => _peer.Start();

    private string PeerUrl => $"http://{_peer.LocalEndpoint}";

    public void Dispose() => _peer.Dispose();

    [LinuxFact("a loopback interface with all of 127.0.0.0/8")]
    public async Task Transport_dials_from_the_source_address()
    {
        var (self, other) = (PeerSystem.NewMember(1), new ActorEtcd.Members.Member(new MemberId(2), "m2", [PeerUrl], []));
        await using var end = new PeerEnd(new PeerTransportSetup
        {
            Self = self.Id,
            ClusterId = PeerSystem.ClusterId,
            Peers = new PeerBook(MemberTable.Of(PeerSystem.ClusterId, [self, other])),
            Listen = [],
            SourceAddress = Source,
        });

        end.System.ActorSelection($"{MemberAddresses.In(end.System).Of(other.Id)}{MemberAddresses.RootPath}").Tell("anything", end.Root);

        Assert.Equal(Source, await CallerAsync());
    }

    [LinuxFact("a loopback interface with all of 127.0.0.0/8")]
    public async Task Start_up_query_comes_from_the_source_address()
    {
        using var stop = new CancellationTokenSource();
        var asking = new RunningCluster(tls: null, Source).AskAllAsync([PeerUrl], WaitTimeout, stop.Token);

        Assert.Equal(Source, await CallerAsync());
        await stop.CancelAsync();
        await Record.ExceptionAsync(() => asking);
    }

    private async Task<IPAddress> CallerAsync()
    {
        using var connection = await _peer.AcceptSocketAsync().WaitAsync(WaitTimeout);
        return ((IPEndPoint)connection.RemoteEndPoint!).Address;
    }
}
