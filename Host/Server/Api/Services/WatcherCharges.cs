using ActorEtcd.Host.Server.Net.Budgets;
using ActorEtcd.Watch;

namespace ActorEtcd.Host.Server.Api.Services;

/// <summary>
/// Charges the watchers of one stream to its connection, from the create request until the response that cancels them. The stream's
/// actor responds to create requests in order, which is how a charge finds its watch ID. Thread-safe.
/// </summary>
internal sealed class WatcherCharges(ClientAccount? account)
{
    /// <summary>A watcher counts once more for each of this many bytes of its keys.</summary>
    private const int KeyBytes = 1024;

    private readonly Lock _gate = new();
    private readonly Queue<int> _requested = [];
    private readonly Dictionary<long, int> _created = [];

    public static int WeightOf(int keyBytes) => 1 + (keyBytes / KeyBytes);

    /// <summary>Admits a create request, which the caller must then pass to the actor.</summary>
    public bool TryAdmit(WatchRange range)
    {
        var weight = WeightOf(range.Start.Length + range.End.Length);
        if (account?.TryAdmit(ClientResource.Watchers, weight) == false)
        {
            return false;
        }

        Request(weight);
        return true;
    }

    /// <summary>Keeps the order for a create request that is refused without the actor.</summary>
    public void Skip() => Request(0);

    /// <summary>Called for each response, in order.</summary>
    public void Responded(WatchUpdate update)
    {
        if (!update.Created && !update.Canceled)
        {
            return;
        }

        lock (_gate)
        {
            if (!update.Canceled)
            {
                _created[update.WatchId] = _requested.Dequeue();
            }
            else if (update.Created)
            {
                Release(_requested.Dequeue());
            }
            else if (_created.Remove(update.WatchId, out var weight))
            {
                Release(weight);
            }
        }
    }

    /// <summary>Releases all watchers, after the stream has ended.</summary>
    public void ReleaseAll()
    {
        lock (_gate)
        {
            Release(_requested.Sum() + _created.Values.Sum());
        }
    }

    private void Request(int weight)
    {
        lock (_gate)
        {
            _requested.Enqueue(weight);
        }
    }

    private void Release(int weight) => account?.Add(ClientResource.Watchers, -weight);
}
