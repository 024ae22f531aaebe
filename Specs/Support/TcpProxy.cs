using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace ActorEtcd.Specs.Support;

/// <summary>A loopback TCP proxy that injects faults: it stalls, delays, drops, closes or refuses traffic.</summary>
public sealed class TcpProxy : IDisposable
{
    private readonly TcpListener _listener;
    private readonly ConcurrentDictionary<TcpProxyConnection, bool> _connections = new();
    private readonly TcpLink _link = new();
    private readonly Func<int, Task<TcpRoute?>> _route;
    private volatile int _target;
    private volatile TcpProxyMode _mode;
    private int _accepted;

    public TcpProxy(int target)
        : this(target, port: 0, route: null)
    {
    }

    /// <param name="target">The port of the server.</param>
    /// <param name="port">The port to listen on; 0 for any.</param>
    /// <param name="route">
    /// Chooses the links of a connection by its client's port, in place of the one that <see cref="Freeze"/> blocks. Null closes it.
    /// </param>
    internal TcpProxy(int target, int port, Func<int, TcpRoute?>? route)
    {
        _target = target;

        // A slow choice must not hold up the next accept. Clients that give up and dial again would keep the backlog
        // longer than their timeout for good.
        _route = route is null
            ? _ => Task.FromResult<TcpRoute?>(new TcpRoute(string.Empty, _link, _link))
            : source => Task.Run(() => route(source));
        _listener = new TcpListener(IPAddress.Loopback, port);
        _listener.Start();
        Port = ((IPEndPoint)_listener.LocalEndpoint).Port;
        _ = AcceptAsync();
    }

    public int Port { get; }

    public string Url => $"http://127.0.0.1:{Port}";

    /// <summary>What happens to new connections.</summary>
    public TcpProxyMode Mode
    {
        get => _mode;
        set => _mode = value;
    }

    /// <summary>The number of connections accepted so far.</summary>
    public int Accepted => Volatile.Read(ref _accepted);

    /// <summary>Closes all connections, and forwards new ones to another port.</summary>
    public void SwitchTo(int target)
    {
        _target = target;
        Cut();
        Heal();
    }

    /// <summary>Holds back the traffic of open and new connections until <see cref="Heal"/>.</summary>
    public void Freeze() => _link.Block();

    /// <summary>Closes every connection, and each new one at once, until <see cref="Heal"/>.</summary>
    public void Cut()
    {
        Mode = TcpProxyMode.Refuse;
        ForEach(static connection => connection.Dispose());
    }

    public void Heal()
    {
        Mode = TcpProxyMode.Forward;
        _link.Heal();
    }

    /// <summary>Stops forwarding on the open connections for good, and resets the chosen ends. The others hang or are half-open.</summary>
    public void Break(bool resetsClient, bool resetsServer) => ForEach(connection => connection.Break(resetsClient, resetsServer));

    /// <summary>Discards what the clients of the open connections send, and keeps forwarding the other direction.</summary>
    public void MuteClients() => ForEach(static connection => connection.MuteClient());

    public void Dispose()
    {
        _listener.Dispose();
        Cut();
    }

    /// <summary>Resets both ends of the connections whose <see cref="TcpRoute.Client"/> is chosen.</summary>
    internal void Reset(Func<string, bool> chosen)
    {
        foreach (TcpProxyConnection connection in _connections.Keys.Where(connection => chosen(connection.Route.Client)))
        {
            connection.Break(resetsClient: true, resetsServer: true);
        }
    }

    private void ForEach(Action<TcpProxyConnection> action)
    {
        foreach (TcpProxyConnection connection in _connections.Keys)
        {
            action(connection);
        }
    }

    private async Task AcceptAsync()
    {
        try
        {
            while (true)
            {
                _ = ServeAsync(await _listener.AcceptSocketAsync());
            }
        }
        catch (Exception closed) when (closed is SocketException or InvalidOperationException)
        {
            // The proxy was disposed.
        }
    }

    private async Task ServeAsync(Socket client)
    {
        if (await _route(((IPEndPoint)client.RemoteEndPoint!).Port) is not { } route)
        {
            client.Dispose();
            return;
        }

        // Registered before the mode is read, so that a concurrent cut cannot miss it.
        var connection = new TcpProxyConnection(client, route, closed => _connections.TryRemove(closed, out _));
        _connections[connection] = true;
        Interlocked.Increment(ref _accepted);
        switch (Mode)
        {
            case TcpProxyMode.Forward:
                await connection.ForwardAsync(_target);
                break;
            case TcpProxyMode.Refuse:
                connection.Dispose();
                break;
            default:
                break;
        }
    }
}
