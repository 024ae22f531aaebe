using System.Net;

namespace ActorEtcd.Host.Server.Net.Http2;

/// <summary>
/// The gRPC clients whose handshake a listener refuses. A pick-first client settles on the first server that sends it
/// SETTINGS, before any request could identify it. So a client is known by its address and its own SETTINGS, which
/// differ between libraries: probes and tools on the same host, or behind the same proxy, still get in. Thread-safe.
/// <para>
/// Empty SETTINGS identify nobody: they are grpc-go's default, so etcd's etcdctl sends them too. They are
/// refused only for a moment after the first return, in which a pick-first client moves on.
/// </para>
/// </summary>
internal sealed class DismissedClients(TimeProvider time)
{
    /// <summary>Further clients are dismissed at each request instead.</summary>
    private const int CountMax = 16_384;

    /// <summary>Well below the second after which gRPC dials again.</summary>
    private static readonly TimeSpan BriefRefusal = TimeSpan.FromMilliseconds(250);
    private static readonly uint EmptySettingsHash = Crc32C.Compute([]);

    private readonly Lock _gate = new();

    /// <summary>With the timestamp of the first refusal since the last dismissal.</summary>
    private readonly Dictionary<(IPAddress? Address, uint SettingsHash), long?> _clients = [];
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
                _clients[(address, settingsHash)] = null;
            }
        }
    }

    public bool TryRefuse(IPAddress? address, uint settingsHash)
    {
        lock (_gate)
        {
            if (!_clients.TryGetValue((address, settingsHash), out var refusedAt))
            {
                return false;
            }

            if (refusedAt is { } first)
            {
                return settingsHash != EmptySettingsHash || time.GetElapsedTime(first) < BriefRefusal;
            }

            _clients[(address, settingsHash)] = time.GetTimestamp();
            return true;
        }
    }
}
