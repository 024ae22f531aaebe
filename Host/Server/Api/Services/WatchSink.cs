using ActorEtcd.Host.Server.Net.Budgets;
using ActorEtcd.Host.Server.Observability.Metrics;
using ActorEtcd.Watch;

namespace ActorEtcd.Host.Server.Api.Services;

/// <summary>The queue of a connection's stream, within the connection's share of the member's buffers.</summary>
/// <param name="pendingEvents">Counts the events that are in the queue.</param>
/// <param name="account">The budget of the client's connection.</param>
internal sealed class WatchSink(Gauge? pendingEvents = null, ClientAccount? account = null)
    : UpdateQueue, IWatcherObserver
{
    private readonly BufferCharge _charge = new(account);

    /// <summary>The part of the held bytes that is on the heap.</summary>
    private long _heapBytes;

    public UnreadResponses Responses { get; } = new();

    public IWatcherObserver? Watchers { get; init; }

    public void Added(long watchId, Bytes key) => Watchers?.Added(watchId, key);

    public void Removed(long watchId) => Watchers?.Removed(watchId);

    public override bool HasRoom(long bytes) => account?.HasSpareRoom(bytes) != false;

    protected override bool TryCharge(WatchUpdate added, long heldBytes)
    {
        _heapBytes += added.HeapBytes;
        if (_charge.TrySetSpare(heldBytes))
        {
            return true;
        }

        // Records are the store's memory, and pausing stops more from coming.
        // Other responses keep coming with requests.
        _charge.Set(Math.Max(_charge.Bytes, _heapBytes));
        return false;
    }

    protected override void Uncharge(WatchUpdate read, long heldBytes)
    {
        _heapBytes -= read.HeapBytes;
        _charge.Set(Math.Min(_charge.Bytes, heldBytes));
    }

    protected override void Count(WatchUpdate update, int sign)
    {
        if (!update.Events.IsEmpty)
        {
            pendingEvents?.Add(sign * update.Events.Count);
        }
        else if (sign > 0)
        {
            Responses.Add();
        }
        else
        {
            Responses.Remove();
        }
    }
}
