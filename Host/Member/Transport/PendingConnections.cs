using System.Net;
using System.Net.Sockets;

namespace ActorEtcd.Host.Member.Transport;

/// <summary>
/// Bounds the accepted connections that have not identified themselves yet. At the limit, the oldest one of the address with the most is
/// closed: refusing the newest would let connections that send nothing keep members out. Thread-safe.
/// </summary>
internal sealed class PendingConnections(int countMax)
{
    private readonly Lock _gate = new();
    private readonly List<(Socket Socket, IPAddress? Caller)> _open = [];

    /// <summary>Closed, but their threads have not ended yet.</summary>
    private readonly HashSet<Socket> _evicted = [];

    /// <summary>False if connections arrive faster than the threads of the closed ones end.</summary>
    public bool TryAdd(Socket socket, IPAddress? caller)
    {
        Socket? oldest = null;
        lock (_gate)
        {
            if (_evicted.Count >= countMax)
            {
                return false;
            }

            _open.Add((socket, caller));
            if (_open.Count > countMax)
            {
                var evicted = _open.GroupBy(static pending => pending.Caller).MaxBy(static group => group.Count())!.First();
                _open.Remove(evicted);
                oldest = evicted.Socket;
                _evicted.Add(oldest);
            }
        }

        oldest?.Dispose();
        return true;
    }

    public void Remove(Socket socket)
    {
        lock (_gate)
        {
            _open.RemoveAll(pending => pending.Socket == socket);
            _evicted.Remove(socket);
        }
    }
}
