namespace ActorEtcd.Watch;

/// <summary>
/// One change to one key, shared by all its watchers. <paramref name="Kv"/> is an encoded <c>mvccpb.KeyValue</c>: the full record for a
/// put, or the key and mod revision for a delete. <paramref name="PrevKv"/> is the previous record; it is empty if there was none or it
/// was not requested.
/// </summary>
public sealed record WatchEvent(
    long Revision,
    bool IsDelete,
    Bytes Key,
    ReadOnlyMemory<byte> Kv,
    ReadOnlyMemory<byte> PrevKv);
