using System.Net;

namespace ActorEtcd.Host.Server.Net.Http2;

/// <summary>
/// The gRPC clients whose handshake a listener refuses. A pick-first client settles on the first server that sends it
/// SETTINGS, before any request could identify it. So a client is known by its address and its own SETTINGS, which
/// differ between libraries: probes and tools on the same host, or behind the same proxy, still get in. Thread-safe.
/// </summary>
internal sealed class DismissedClients
{
    /// <summary>Further clients are dismissed at each request instead.</summary>
    private const int CountMax = 16_384;

    private readonly Lock _gate = new();
    private readonly HashSet<(IPAddress? Address, uint SettingsHash)> _clients = [];
    private Func<bool> _causeLasts = static () => false;

    public bool IsEmpty
    {
        get
        {
            lock (_gate)
            {
                if (!_causeLasts())
                {
                    _clients.Clear();
                }

                return _clients.Count == 0;
            }
        }
    }

    public void Add(IPAddress? address, uint settingsHash, Func<bool> causeLasts)
    {
        lock (_gate)
        {
            _causeLasts = causeLasts;
            if (_clients.Count < CountMax)
            {
                _clients.Add((address, settingsHash));
            }
        }
    }

    public bool Contains(IPAddress? address, uint settingsHash)
    {
        lock (_gate)
        {
            return _clients.Contains((address, settingsHash));
        }
    }
}
