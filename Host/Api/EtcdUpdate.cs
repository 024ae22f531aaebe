using System.Collections.Immutable;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Client;

/// <summary>One step of <see cref="Etcd.ListAndWatchAsync"/>: all keys of the range, or all changes of one revision.</summary>
/// <param name="Revision">After this update, a copy of the range equals the range at this revision.</param>
/// <param name="IsListing">Whether the events replace everything received before. Keys that they lack no longer exist.</param>
/// <param name="Events">For a listing, one write for each key, in key order; possibly none. Otherwise the changes, in order.</param>
public sealed record EtcdUpdate(long Revision, bool IsListing, ImmutableArray<EtcdEvent> Events);
