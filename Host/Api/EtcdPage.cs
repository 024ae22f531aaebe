using System.Collections.Immutable;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Client;

/// <summary>Entries, and the revision of the store that they were read at.</summary>
/// <param name="Revision">A watch from the next revision misses no change of these entries.</param>
/// <param name="Entries">In key order.</param>
public sealed record EtcdPage(long Revision, ImmutableArray<EtcdEntry> Entries);
