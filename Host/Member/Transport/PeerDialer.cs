using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using ActorEtcd.Host.Client.Dialing;
using ActorEtcd.Host.Client.Tls;
using ActorEtcd.Persistence.Platform;
using Akka.Remote.Transport;

namespace ActorEtcd.Host.Member.Transport;

/// <summary>Dials all addresses of all of a member's peer URLs at once, each on its own thread, so that none can delay another.</summary>
internal sealed class PeerDialer(PeerTransportSetup setup, PeerTransportSettings settings)
{
    /// <summary>The system's own text for this can be as vague as "Resource temporarily unavailable".</summary>
    public const string LookupFailed = "name lookup failed";

    /// <summary>How long a query waits. It is well within the handshake timeout of the peer that waits for its result.</summary>
    private static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(2);

    /// <summary>This process's number for <see cref="Members.ProcessClaim"/>.</summary>
    public int Process { get; } = System.Security.Cryptography.RandomNumberGenerator.GetInt32(1, HandshakeRequest.ProcessMax);

    /// <summary>Failures of the network, the peer, its certificate or a local certificate file.</summary>
    public static bool IsExpected(Exception failure) => failure is SocketException or IOException or AuthenticationException
        or InvalidAssociationException or ObjectDisposedException or UnauthorizedAccessException or InvalidOperationException
        or System.Security.Cryptography.CryptographicException or ArgumentException;

    /// <summary>Asks which process answers at the member's peer URLs. Blocks the calling thread.</summary>
    /// <returns>Null if none answers as that member in time.</returns>
    public int? Query(MemberId member)
    {
        var answer = new TaskCompletionSource<int?>();
        Start(member, isQuery: true, Answered, Ended);
        return answer.Task.Wait(QueryTimeout) ? answer.Task.Result : null;

        void Answered(PeerLink link)
        {
            answer.TrySetResult(link.Process);
            link.Dispose();
        }

        void Ended(DialResult result) => _ = !result.HasConnected && answer.TrySetResult(null);
    }

    /// <summary>Returns at once.</summary>
    /// <param name="serve">Called for each address that connects, on that attempt's thread.</param>
    /// <param name="done">Called once, when every attempt has connected or failed.</param>
    public void Start(MemberId member, bool isQuery, Action<PeerLink> serve, Action<DialResult> done)
    {
        var attempts = new DialAttempts(done);
        attempts.Start(() =>
        {
            PeerUrl[] urls = [.. setup.Peers.UrlsOf(member).Select(PeerUrl.Parse).OfType<PeerUrl>()];
            Array.ForEach(urls, url => attempts.Start(() => Resolve(url)));
            attempts.End(urls.Length == 0 ? new DialResult(Failure: "its peer URLs are not known") : null);
        });

        void Resolve(PeerUrl url)
        {
            try
            {
                url.Resolve().ToList().ForEach(address => attempts.Start(() => Dial(url, address)));
                attempts.End(null);
            }
            catch (Exception failure) when (IsExpected(failure))
            {
                attempts.End(new DialResult(Failure: $"dial {url}: {LookupFailed}: {failure.Message}"));
            }
        }

        void Dial(PeerUrl url, EndPoint address)
        {
            PeerLink? link;
            var hasRefused = false;
            try
            {
                link = Connect(member, url, address, isQuery, ref hasRefused);
            }
            catch (Exception failure) when (IsExpected(failure))
            {
                var reason = setup.ReasonOf(failure);
                hasRefused &= !PeerHasWrongDates(reason);
                attempts.End(new DialResult(Failure: $"dial {url}: {reason}", HasRefused: hasRefused)
                {
                    IsPortClosed = failure is SocketException { SocketErrorCode: SocketError.ConnectionRefused },
                });
                return;
            }

            attempts.End(new DialResult(HasConnected: link is not null));
            if (link is not null)
            {
                serve(link);
            }
        }
    }

    /// <summary>
    /// A peer with a wrong clock or an expired certificate must not look like another cluster, which would stop the
    /// whole pair. But a machine that returns with such a fault of its own would serve beside its replacement.
    /// </summary>
    private bool PeerHasWrongDates(string reason) =>
        TlsFailure.IsAboutDates(reason) && !TlsFailure.IsNotYetValid(reason) && setup.Tls?.OwnFault() is null;

    /// <returns>Null if the peer declines with <see cref="HandshakeResult.Undecided"/>.</returns>
    private PeerLink? Connect(MemberId member, PeerUrl url, EndPoint place, bool isQuery, ref bool hasRefused)
    {
        Stream? stream = null;
        var isTcp = place is IPEndPoint;
        var socket = new Socket(place.AddressFamily, SocketType.Stream, isTcp ? ProtocolType.Tcp : ProtocolType.Unspecified);
        try
        {
            PeerLink.Prepare(socket, settings.BytesPerSecondMax);
            if (isTcp)
            {
                // Fewer SYN retries detect an unreachable host in 3 seconds instead of two minutes.
                SocketOptions.LimitSynRetries(socket, 1);
            }

            using var limit = PeerLink.Limit(socket, settings.HandshakeTimeout);
            PeerLink.BindSource(socket, setup.SourceAddress);
            socket.Connect(place);
            stream = new NetworkStream(socket, ownsSocket: false);
            if (url.IsTls)
            {
                stream = Secure(stream, url.Host);
            }

            var offered = HandshakeLevels.Of(setup.Peers.Levels);
            stream.Write(new HandshakeRequest(setup.ClusterId, setup.Self, member) { Levels = offered, Process = Process, IsQuery = isQuery }.ToBytes());
            var response = ReadResponse(stream);
            return response.Kind switch
            {
                HandshakeResult.Taken => new PeerLink(socket, stream)
                {
                    Levels = Negotiate(member, response),
                    Process = response.Process,
                },
                HandshakeResult.Undecided => Leave(socket),
                _ => throw new InvalidAssociationException($"refused: {response.Reason}"),
            };
        }
        catch (Exception failure)
        {
            // Only the handshake timeout closes the socket earlier.
            var hasTimedOut = socket.SafeHandle.IsClosed && IsExpected(failure);
            socket.Dispose();
            if (hasTimedOut)
            {
                throw new IOException("no response to the handshake", failure);
            }

            // An accepted connection alone shows nothing, because a port forwarder accepts for a dead process too.
            hasRefused = stream is SslStream || failure is AuthenticationException or InvalidAssociationException;
            throw;
        }
    }

    private HandshakeLevels Negotiate(MemberId member, HandshakeResponse response)
    {
        var levels = HandshakeLevels.Parse(response.Reason);
        return levels.Negotiate(setup.Peers.Levels, setup.Self, member) is { } refusal ? throw new InvalidAssociationException(refusal) : levels;
    }

    private static HandshakeResponse ReadResponse(Stream stream)
    {
        try
        {
            return HandshakeResponse.Read(stream);
        }
        catch (EndOfStreamException)
        {
            throw new IOException(stream is SslStream
                ? "EOF: the member closed the connection after the TLS handshake; its log says why"
                : "EOF: the member closed the connection; check whether it expects TLS while its peer URL is http://");
        }
    }

    private static PeerLink? Leave(Socket socket)
    {
        socket.Dispose();
        return null;
    }

    private SslStream Secure(Stream stream, string host)
    {
        var rules = setup.Tls ?? throw new InvalidAssociationException("the peer URL is https://, but this member has no peer certificate");
        var secure = new SslStream(stream);
        secure.AuthenticateAsClient(rules.CallOptions(host));
        return secure;
    }
}
