using ActorEtcd.V2;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Messages;

/// <summary>The outcome of a <see cref="V2Request"/>: an event, an error, or neither for an internal SYNC request.</summary>
internal sealed record V2Result(long Revision, V2Event? Event, V2Error? Error) : OpResult(Revision);
