namespace ActorEtcd.V2;

/// <summary>The result of a v2 read or write, also delivered to watchers (etcd: <c>v2store.Event</c>).</summary>
/// <param name="Action">The operation.</param>
/// <param name="Node">The node after the operation. Its modified index is the event's index.</param>
/// <param name="PrevNode">The node before the operation, if it existed.</param>
/// <param name="StoreIndex">The store index at the time of the response.</param>
internal sealed record V2Event(V2Action Action, V2NodeView Node, V2NodeView? PrevNode, ulong StoreIndex)
{
    /// <summary>Whether the operation only refreshed the TTL. Watchers are not notified of refreshes.</summary>
    public bool IsRefresh { get; init; }

    public bool IsCreated => Action == V2Action.Create || (Action == V2Action.Set && PrevNode is null);
}
