using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using ActorEtcd.Host.Client.Retry;
using ActorEtcd.Problems;
using Akka.Event;

namespace ActorEtcd.Host.Member.Transport;

/// <summary>
/// Listens on the peer URLs. The first bytes distinguish a member, an HTTP client and an invalid connection, which is logged. Each
/// connection has a thread, and concurrent handshakes are limited.
/// </summary>
internal sealed class PeerListener(
    PeerTransportSetup setup, PeerTransportSettings settings, ILoggingAdapter log, LogBackoff backoff, Action<IncomingHandshake> accept)
{
    private const int Backlog = 512;
    private const int StartBytes = 4;

    private static readonly TimeSpan AcceptRetryInterval = TimeSpan.FromMilliseconds(50);

    private readonly List<Socket> _sockets = [];
    private readonly PendingConnections _pending = new(settings.HandshakesMax);
    private volatile bool _isStopping;

    /// <summary>How the requests begin with which a member of etcd dials its peers. Every HTTP request is longer.</summary>
    public static ReadOnlySpan<byte> EtcdRequest => "GET /raft/"u8;

    /// <summary>Called for each rejected connection, also if it is not logged.</summary>
    public Action? OnRejected { get; init; }

    public void Start()
    {
        foreach (var place in setup.Listen)
        {
            Socket socket;
            try
            {
                socket = ListenSocket.Bind(place.EndPoint, setup.Listen.Select(static other => other.EndPoint));
                _sockets.Add(socket);
                socket.Listen(Backlog);
            }
            catch (SocketException failure)
            {
                throw new SocketException((int)failure.SocketErrorCode, $"cannot listen for peers on {place.EndPoint}: {failure.Message}");
            }

            new Thread(() => AcceptAll(socket, place)) { IsBackground = true, Name = "peer-listener" }.Start();
        }
    }

    public void Stop()
    {
        _isStopping = true;
        foreach (var socket in _sockets)
        {
            socket.Dispose();
        }
    }

    private void AcceptAll(Socket listener, PeerListenEndPoint place)
    {
        var openFiles = new OpenFilesReport(place.EndPoint, line => log.Warning(line), TimeProvider.System);
        while (!_isStopping)
        {
            try
            {
                var socket = listener.Accept();
                var caller = AddressOf(socket);
                if (!_pending.TryAdd(socket, caller))
                {
                    socket.Dispose();
                    continue;
                }

                new Thread(() => Serve(socket, caller, place.IsTls))
                {
                    IsBackground = true,
                    Name = "peer-reader",
                }.Start();
            }
            catch (SocketException failure) when (!_isStopping)
            {
                // The client disconnected before it was accepted, or the process is out of file descriptors.
                openFiles.AcceptFailed(failure);
                Thread.Sleep(failure.SocketErrorCode == SocketError.TooManyOpenSockets ? AcceptRetryInterval : TimeSpan.Zero);
            }
            catch (Exception end) when (end is SocketException or ObjectDisposedException)
            {
                return;
            }
        }
    }

    private void Serve(Socket socket, IPAddress? caller, bool isTls)
    {
        var isHandshaking = true;
        try
        {
            PeerLink.Prepare(socket, settings.BytesPerSecondMax);
            using var limit = PeerLink.Limit(socket, settings.HandshakeTimeout);
            Stream stream = new NetworkStream(socket, ownsSocket: false);
            if (isTls)
            {
                RefusePlainMember(socket);
                stream = Secure(stream, caller);
            }

            var start = new byte[HandshakeRequest.Size];
            stream.ReadExactly(start.AsSpan(0, StartBytes));
            var link = new PeerLink(socket, stream);
            if (HandshakeRequest.IsBegunBy(start))
            {
                stream.ReadExactly(start.AsSpan(StartBytes));
                AcceptHandshake(start, link, HandshakeDone);
            }
            else if (IsHttp(start) && setup.Http is { } http)
            {
                using (link)
                {
                    stream.ReadExactly(start.AsSpan(StartBytes..EtcdRequest.Length));
                    if (start.AsSpan().StartsWith(EtcdRequest))
                    {
                        LogRejected(caller, "it runs etcd, which cannot form a cluster with ActorEtcd: stop all members, and convert each");
                    }

                    http(stream, start.AsMemory(0, EtcdRequest.Length));
                }
            }
            else
            {
                LogRejected(caller, FaultOf(start));
                if (IsTls(start))
                {
                    // The response of Go's servers to a scheme mismatch.
                    stream.Write("HTTP/1.0 400 Bad Request\r\n\r\nClient sent an HTTPS request to an HTTP server.\n"u8);
                    PeerLink.Linger(socket);
                }

                link.Dispose();
            }

            void HandshakeDone()
            {
                limit.Dispose();
                isHandshaking = false;
                _pending.Remove(socket);
            }
        }
        catch (Exception failure) when (PeerDialer.IsExpected(failure))
        {
            if (isHandshaking && !_isStopping)
            {
                LogRejected(caller, setup.ReasonOf(failure));
                PeerLink.Linger(socket);
            }

            socket.Dispose();
        }
        finally
        {
            if (isHandshaking)
            {
                _pending.Remove(socket);
            }
        }
    }

    // A connection that only closes looks like a port forwarder for a dead process. The member of a replaced pair
    // would then serve beside this cluster.
    private static void RefusePlainMember(Socket socket)
    {
        Span<byte> start = stackalloc byte[StartBytes];
        if (socket.Receive(start, SocketFlags.Peek) == StartBytes && HandshakeRequest.IsBegunBy(start))
        {
            socket.Send(HandshakeResponse.Refused("the member expects TLS, but was dialed at http://").ToBytes());
            throw new IOException("tls: first record does not look like a TLS handshake");
        }
    }

    private SslStream Secure(Stream stream, IPAddress? caller)
    {
        var secure = new SslStream(stream);
        secure.AuthenticateAsServer(setup.Tls!.AcceptOptions());
        try
        {
            setup.Tls.CheckCaller(secure, caller);
            return secure;
        }
        catch (AuthenticationException refusal)
        {
            // The TLS handshake is complete, so the refusal is sent in our own protocol.
            secure.Write(HandshakeResponse.Refused(refusal.Message).ToBytes());
            throw;
        }
    }

    private void AcceptHandshake(byte[] start, PeerLink link, Action handshakeDone)
    {
        var request = HandshakeRequest.Read(start);
        var fault = request is not { } known ? "unknown handshake version"
            : setup.Self.IsNone ? null
            : known.ClusterId != setup.ClusterId ? $"{PeerLinkLog.ClusterIdMismatch}: member {known.From} belongs to cluster {known.ClusterId:x}, member {setup.Self} to {setup.ClusterId:x}"
            : known.To != setup.Self ? $"member ID mismatch: member {known.To} was dialed, but member {setup.Self} listens at that peer URL"
            : known.From == setup.Self || known.From.IsNone ? $"invalid member ID {known.From}: check that no other member has this one's peer URL or data directory"
            : known.Levels.Negotiate(setup.Peers.Levels, setup.Self, known.From);
        var caller = new IncomingHandshake(request ?? default, link, handshakeDone);
        if (fault is null)
        {
            backoff.Forget(NameOf(AddressOf(link.Socket)));
            accept(caller);
            return;
        }

        LogRejected(AddressOf(link.Socket), fault);
        caller.Respond(HandshakeResponse.Refused(fault));
    }

    private static bool IsHttp(ReadOnlySpan<byte> start)
        => start.StartsWith("GET "u8) || start.StartsWith("HEAD"u8) || start.StartsWith("POST"u8) || start.StartsWith("OPTI"u8) || start.StartsWith("PUT "u8)
            || start.StartsWith("DELE"u8);

    private static bool IsTls(ReadOnlySpan<byte> start) => start is [0x16, 0x03, ..];

    private static string FaultOf(ReadOnlySpan<byte> start) => start switch
    {
        _ when IsTls(start) => "it speaks TLS, and this member listens at an http:// peer URL",
        [_, _, 0, 0, ..] => "it speaks plain Akka.Remote, not the peer protocol: check the port that it dials",
        _ => $"it begins with {Convert.ToHexString(start[..StartBytes])}, which is not the peer protocol",
    };

    private static IPAddress? AddressOf(Socket socket)
        => (ListenSocket.Unmapped(socket.RemoteEndPoint) as IPEndPoint)?.Address;

    private static string NameOf(IPAddress? caller) => caller?.ToString() ?? "a local process";

    // A misconfigured member reconnects several times a second, so this logs with backoff.
    private void LogRejected(IPAddress? caller, string cause)
    {
        OnRejected?.Invoke();
        if (backoff.IsDue(NameOf(caller), cause))
        {
            log.Warning(PeerProblems.RejectedPeer(NameOf(caller), cause).Line);
        }
    }
}
