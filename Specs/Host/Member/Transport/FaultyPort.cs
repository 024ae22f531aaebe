using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace ActorEtcd.Specs.Host.Member.Transport;

/// <summary>A forwarder in front of a peer port. Unlike with a partition that heals, a connection that it breaks stays broken.</summary>
internal sealed class FaultyPort : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly ConcurrentQueue<Connection> _connections = new();
    private readonly int _target;

    public FaultyPort(int target)
    {
        _target = target;
        _listener.Start();
        _ = AcceptAsync();
    }

    public string Url => $"http://{_listener.LocalEndpoint}";

    /// <summary>What happens to new connections.</summary>
    public FaultyPortMode Mode { get; set; }

    /// <summary>New connections are forwarded once this completes.</summary>
    public Task Opened { get; set; } = Task.CompletedTask;

    public int Accepted => _connections.Count;

    /// <summary>Stops forwarding on the open connections, and closes the chosen ends. An end that stays open hangs or is half-open.</summary>
    public void Break(bool closesDialer, bool closesListener)
    {
        foreach (var connection in _connections)
        {
            connection.IsBroken = true;
            (closesDialer ? connection.Dialer : null)?.Dispose();
            (closesListener ? connection.Listener : null)?.Dispose();
        }
    }

    /// <summary>Discards what the dialers of the open connections send, and keeps forwarding the other direction.</summary>
    public void MuteDialers()
    {
        foreach (var connection in _connections)
        {
            connection.IsDialerMuted = true;
        }
    }

    public void Dispose()
    {
        _listener.Dispose();
        Break(closesDialer: true, closesListener: true);
    }

    private static async Task PumpAsync(Connection connection, Socket from, Socket to)
    {
        var buffer = new byte[16 * 1024];
        while (await from.ReceiveAsync(buffer) is > 0 and var count && !connection.IsBroken)
        {
            if (!(connection.IsDialerMuted && from == connection.Dialer))
            {
                await to.SendAsync(buffer.AsMemory(0, count));
            }
        }
    }

    private async Task AcceptAsync()
    {
        try
        {
            while (true)
            {
                var connection = new Connection(await _listener.AcceptSocketAsync(), new Socket(SocketType.Stream, ProtocolType.Tcp));
                _connections.Enqueue(connection);
                _ = ServeAsync(connection, Mode);
            }
        }
        catch (Exception closed) when (closed is SocketException or ObjectDisposedException or InvalidOperationException)
        {
        }
    }

    private async Task ServeAsync(Connection connection, FaultyPortMode mode)
    {
        try
        {
            if (mode == FaultyPortMode.Forward)
            {
                await Opened;
                await connection.Listener.ConnectAsync(IPAddress.Loopback, _target);
                await Task.WhenAny(
                    PumpAsync(connection, connection.Dialer, connection.Listener), PumpAsync(connection, connection.Listener, connection.Dialer));
            }
        }
        catch (Exception closed) when (closed is SocketException or ObjectDisposedException)
        {
        }

        if (mode != FaultyPortMode.Hang && !connection.IsBroken)
        {
            connection.Dialer.Dispose();
            connection.Listener.Dispose();
        }
    }

    private sealed record Connection(Socket Dialer, Socket Listener)
    {
        public bool IsBroken { get; set; }

        public bool IsDialerMuted { get; set; }
    }
}

internal enum FaultyPortMode
{
    Forward,
    Hang,
    Reset,
}
