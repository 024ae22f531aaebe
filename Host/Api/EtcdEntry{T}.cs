#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Client;

/// <summary>A key with its JSON value as an object, and the revision that a conditional write needs.</summary>
/// <param name="Key">The key.</param>
/// <param name="Value">The value; the type's default if the stored JSON is <c>null</c>.</param>
/// <param name="ModRevision">The revision of its last change.</param>
/// <param name="Lease">The lease that it is attached to, or none.</param>
public sealed record EtcdEntry<T>(Bytes Key, T Value, long ModRevision, LeaseId Lease);
