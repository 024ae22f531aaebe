using System.Collections.Immutable;
using System.Net;
using ActorEtcd.Watch;

namespace ActorEtcd.Host.Server.Observability.Usage;

/// <summary>The open watchers of one stream. Only the stream's actor changes them, and any thread may read them.</summary>
internal sealed class StreamWatchers(string user, IPAddress? address, Action<StreamWatchers> closed) : IWatcherObserver, IDisposable
{
    private volatile ImmutableSortedDictionary<long, Bytes> _keys = ImmutableSortedDictionary<long, Bytes>.Empty;

    public string User { get; set; } = user;

    public IPAddress? Address => address;

    /// <summary>The first key of each watcher's range, by watch ID.</summary>
    public ImmutableSortedDictionary<long, Bytes> Keys => _keys;

    public void Added(long watchId, Bytes key) => _keys = _keys.SetItem(watchId, key);

    public void Removed(long watchId) => _keys = _keys.Remove(watchId);

    public void Dispose() => closed(this);
}
