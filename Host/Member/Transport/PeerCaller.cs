using System.Collections.Immutable;
using System.Net;
using ActorEtcd.Host.Client.Retry;
using ActorEtcd.Members;
using Akka.Event;

namespace ActorEtcd.Host.Member.Transport;

/// <summary>A member that has dialed a peer URL, and so has that URL in its member list.</summary>
/// <param name="Address">Null on a Unix socket.</param>
internal sealed record PeerCaller(ulong ClusterId, MemberId Id, IPAddress? Address)
{
    private static readonly PeerTransportSettings HandshakesOnly = new(
        FrameBytesMax: 0, WaitingBytesMax: 0, TimeSpan.FromSeconds(5), HandshakesMax: 64, BytesPerSecondMax: 0);

    private static readonly PeerCaller OfEtcd = new(0, MemberId.None, Address: null);

    /// <summary>Listens before the member has an identity. Callers pass the same TLS checks as later.</summary>
    /// <returns>The first caller; null if there was none within the time.</returns>
    /// <exception cref="System.Net.Sockets.SocketException">An address cannot be used.</exception>
    public static async Task<PeerCaller?> AwaitAsync(
        ImmutableArray<PeerListenEndPoint> places,
        IPeerTls? tls,
        TimeSpan within,
        TimeProvider time,
        CancellationToken cancellation)
    {
        var first = new TaskCompletionSource<PeerCaller>(TaskCreationOptions.RunContinuationsAsynchronously);
        var setup = new PeerTransportSetup
        {
            Self = MemberId.None,
            ClusterId = 0,
            Peers = new PeerBook(MemberTable.Of(0, [])),
            Listen = places,
            Tls = tls,
            Http = (_, start) => Read(start.Span),
        };
        var listener = new PeerListener(setup, HandshakesOnly, NoLogger.Instance, new LogBackoff(time), Accept);
        try
        {
            listener.Start();
            return await first.Task.WaitAsync(within, time, cancellation).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            return null;
        }
        finally
        {
            listener.Stop();
        }

        void Read(ReadOnlySpan<byte> start)
            => _ = start.StartsWith(PeerListener.EtcdRequest) && first.TrySetResult(OfEtcd);

        void Accept(IncomingHandshake call)
        {
            var address = (ListenSocket.Unmapped(call.Link.Socket.RemoteEndPoint) as IPEndPoint)?.Address;
            first.TrySetResult(new PeerCaller(call.Request.ClusterId, call.Request.From, address));

            // The caller only dials again. After a refusal, the other member of a pair would stop continuing alone.
            call.Respond(HandshakeResponse.Undecided);
        }
    }

    public override string ToString() => this == OfEtcd
        ? "a member of etcd"
        : $"member {Id} of cluster {ClusterId:x} at {Address?.ToString() ?? "this machine"}";
}
