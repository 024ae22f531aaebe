using ActorEtcd.Store;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Client;

/// <summary>A key with its value and its revisions (etcd: <c>KeyValue</c>). Converting it to a string returns the value.</summary>
/// <param name="Key">The key.</param>
/// <param name="Value">The value; empty in a delete event.</param>
/// <param name="CreateRevision">The revision that created the key.</param>
/// <param name="ModRevision">The revision of its last change.</param>
/// <param name="Version">The number of writes since its creation, starting at 1.</param>
/// <param name="Lease">The lease that it is attached to, or none.</param>
public sealed record EtcdEntry(Bytes Key, Bytes Value, long CreateRevision, long ModRevision, long Version, LeaseId Lease)
{
    public static implicit operator string?(EtcdEntry? entry) => entry?.ToString();

    public override string ToString() => Value.ToString();

    // Copies the record, because a slice would keep its whole segment in memory.
    internal static EtcdEntry Of(ReadOnlyMemory<byte> record)
    {
        var kv = KeyValue.Parse(record.Span);
        return new EtcdEntry(kv.Key.ToArray(), kv.Value.ToArray(), kv.CreateRevision, kv.ModRevision, kv.Version, kv.Lease);
    }
}
