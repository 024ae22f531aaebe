using ActorEtcd.Members;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Messages;

/// <summary>The members after a change of the member list.</summary>
public sealed record MembersResult(long Revision, MemberTable Members) : OpResult(Revision);
