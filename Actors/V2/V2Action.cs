namespace ActorEtcd.V2;

/// <summary>The operation that produced a v2 event (etcd: <c>v2store/event.go</c>).</summary>
internal enum V2Action
{
    Get,
    Create,
    Set,
    Update,
    Delete,
    CompareAndSwap,
    CompareAndDelete,
    Expire,
}
