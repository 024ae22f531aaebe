using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using ActorEtcd.Host.Server.Net.Budgets;
using ActorEtcd.Host.Server.Net.Polling;
using ActorEtcd.Host.Server.Net.Tls;
using ActorEtcd.Persistence.Platform;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.Extensions.Logging;

namespace ActorEtcd.Host.Server.Net.Http;

/// <summary>
/// A bound socket that detects each connection's protocol from its first bytes and passes it, unconsumed, to that protocol's listener.
/// Clear text and TLS can therefore share a port. A silent connection blocks no other.
/// </summary>
internal sealed class ClientPort : IAsyncDisposable
{
    private readonly IConnectionListener _socket;
    private readonly TimeSpan _timeout;
    private readonly ILogger _logger;
    private readonly ListenerDrain _drain;
    private readonly ClientBudgets _budgets;
    private readonly CancellationTokenSource _notAccepting = new();
    private readonly CancellationTokenSource _unbound = new();
    private readonly Task _accepting;

    private ClientPort(
        IConnectionListener socket, bool servesClearText, TlsServer? tls, TimeSpan timeout, ListenerDrain drain, ClientBudgets budgets, ILogger logger)
    {
        _socket = socket;
        ServesClearText = servesClearText;
        Tls = tls;
        _timeout = timeout;
        _drain = drain;
        _budgets = budgets;
        _logger = logger;
        Http1 = new SniffedListener(new SniffedEndPoint(this, SniffedProtocol.Http1));
        Http2 = new SniffedListener(new SniffedEndPoint(this, SniffedProtocol.Http2));
        Secure = new SniffedListener(new SniffedEndPoint(this, SniffedProtocol.Tls));
        _accepting = AcceptAllAsync();
    }

    public EndPoint EndPoint => _socket.EndPoint;

    public bool ServesClearText { get; }

    /// <summary>Null where TLS is not served.</summary>
    public TlsServer? Tls { get; }

    public SniffedListener Http1 { get; }

    public SniffedListener Http2 { get; }

    public SniffedListener Secure { get; }

    /// <param name="timeout">How long to wait for a client's first bytes.</param>
    /// <exception cref="ListenException">The address cannot be listened on.</exception>
    public static ClientPort Bind(
        PolledListener.Factory sockets,
        EndPoint address,
        bool servesClearText,
        TlsServer? tls,
        TimeSpan timeout,
        ListenerDrain drain,
        ClientBudgets budgets,
        ILogger logger)
    {
        try
        {
            return new ClientPort(sockets.Bind(address, isPolled: Epoll.IsSupported), servesClearText, tls, timeout, drain, budgets, logger);
        }
        catch (Exception error) when (error is IOException or SocketException or InvalidOperationException)
        {
            throw new ListenException(address, error);
        }
    }

    public SniffedListener ListenerOf(SniffedProtocol protocol) => protocol switch
    {
        SniffedProtocol.Tls => Secure,
        SniffedProtocol.Http2 => Http2,
        _ => Http1,
    };

    /// <summary>Refuses new connections. Those already accepted are still served, even if they have not sent anything yet.</summary>
    public async Task StopAcceptingAsync()
    {
        await _notAccepting.CancelAsync();
        await _socket.UnbindAsync();
        await _accepting;
    }

    /// <summary>Stops accepting, and closes the connections whose protocol is not known yet.</summary>
    public async ValueTask UnbindAsync()
    {
        await _unbound.CancelAsync();
        await StopAcceptingAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _notAccepting.CancelAsync();
        await _unbound.CancelAsync();
        await _socket.DisposeAsync();
    }

    private async Task AcceptAllAsync()
    {
        // Do not run the accept loop on the constructor's thread.
        await Task.Yield();
        try
        {
            while (await AcceptAsync())
            {
            }
        }
        catch (OperationCanceledException)
        {
            // The port was unbound.
        }
        catch (Exception error)
        {
            _logger.LogCritical(error, "stopped accepting client connections on {EndPoint}", EndPoint);
        }
    }

    /// <returns>False if the port is unbound.</returns>
    private async ValueTask<bool> AcceptAsync()
    {
        ConnectionContext? connection = null;
        try
        {
            connection = await _socket.AcceptAsync(_notAccepting.Token);
            if (connection is null)
            {
                return false;
            }

            if (_budgets.TryOpen(connection.RemoteEndPoint) is { } account)
            {
                _drain.Opened();
                _ = SniffAsync(connection, account);
                return true;
            }
        }
        catch (OutOfMemoryException)
        {
            // Only this client is refused.
        }

        // Awaited, so that refused connections hold one file descriptor at a time.
        await (connection?.DisposeAsync() ?? default);
        return true;
    }

    private async Task SniffAsync(ConnectionContext connection, ClientAccount account)
    {
        try
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(_unbound.Token);
            limit.CancelAfter(_timeout);
            SniffedProtocol protocol = SniffedProtocol.Undecided;
            if (connection is PolledConnection polled)
            {
                protocol = await PeekAsync(polled, limit.Token);
                if (protocol == SniffedProtocol.Tls && Tls is not null)
                {
                    polled.PrepareForTls();
                }
                else if (protocol != SniffedProtocol.Http2 || !ServesClearText)
                {
                    connection = polled.WithPipes();
                }
            }

            connection.Features.Set(account);
            account.Link.Abort = connection.Abort;
            account.Link.Socket = (connection as PolledConnection)?.Socket
                ?? connection.Features.Get<IConnectionSocketFeature>()?.Socket;
            protocol = connection is PolledConnection ? protocol : await FirstBytesAsync(connection, limit.Token);
            if (protocol != SniffedProtocol.Undecided)
            {
                if (!(protocol == SniffedProtocol.Tls ? Tls is not null : ServesClearText))
                {
                    await WrongScheme.RespondAsync(connection, protocol, _logger);
                }
                else if (protocol != SniffedProtocol.Unknown && ListenerOf(protocol).TryEnqueue(connection))
                {
                    return;
                }
            }
        }
        catch (Exception error)
        {
            _logger.LogDebug(error, "closed the client connection from {Remote}: no data received", connection.RemoteEndPoint);
        }

        _drain.Closed();
        await connection.DisposeAsync();
        account.Close();
    }

    // A fragmented preface falls back to pipes, which can wait for more without consuming.
    private static async Task<SniffedProtocol> PeekAsync(PolledConnection connection, CancellationToken limit)
    {
        byte[] start = new byte[ProtocolSniffer.BytesMax];
        int count = await connection.PeekAsync(start, limit);
        return ProtocolSniffer.Decide(new ReadOnlySequence<byte>(start, 0, count));
    }

    // Protocol unknown: the client closed the connection or timed out.
    private static async Task<SniffedProtocol> FirstBytesAsync(ConnectionContext connection, CancellationToken limit)
    {
        PipeReader input = connection.Transport.Input;
        long examined = 0;
        while (true)
        {
            ReadResult result = await input.ReadAsync(limit);
            SniffedProtocol protocol = result.Buffer.IsEmpty
                ? SniffedProtocol.Undecided
                : ProtocolSniffer.Decide(result.Buffer);
            if (protocol != SniffedProtocol.Undecided)
            {
                // The examined position cannot move back. Leaving bytes unexamined lets the next reader's first read complete.
                input.AdvanceTo(result.Buffer.Start, result.Buffer.GetPosition(examined));
                return protocol;
            }

            examined = result.Buffer.Length;
            input.AdvanceTo(result.Buffer.Start, result.Buffer.End);
            if (result.IsCompleted)
            {
                return protocol;
            }
        }
    }
}
