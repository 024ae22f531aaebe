using ActorEtcd.Members;
using Akka.Actor;

namespace ActorEtcd.Specs.Actors.Raft;

/// <summary>Members that live in the same actor system.</summary>
internal sealed class ProbeDirectory(IReadOnlyDictionary<MemberId, IActorRef> members) : IPeerDirectory
{
    public MemberId Removed { get; init; }

    public IActorRef? RaftOf(MemberId member) => members.GetValueOrDefault(member);

    public IActorRef? SegmentsOf(MemberId member) => members.GetValueOrDefault(member);

    public bool IsRemoved(MemberId member) => member == Removed;
}
