using ActorEtcd.Members;
using Akka.Actor;

namespace ActorEtcd.Persistence.Serialization;

/// <summary>Serializes membership messages. Schema: <c>Protos/peers.proto</c>.</summary>
internal sealed class MemberMessageSerializer : PeerSerializer
{
    public MemberMessageSerializer(ExtendedActorSystem system)
        : base(system, "membership")
    {
        Map<ProbeMember, Protos.ProbeMember>(
            "MP",
            m => new()
            {
                ClusterId = m.ClusterId,
                From = m.From.Value,
                To = m.To.Value,
                Number = m.Number,
                Committed = m.Committed,
            },
            p => new(p.ClusterId, new MemberId(p.From), new MemberId(p.To), p.Number, p.Committed));
        Map<MemberAlive, Protos.MemberAlive>(
            "MA",
            m => new() { ClusterId = m.ClusterId, From = m.From.Value, Number = m.Number, IsUnready = m.IsUnready },
            p => new(p.ClusterId, new MemberId(p.From), p.Number, p.IsUnready));
        Map<MemberRemoved, Protos.MemberRemoved>(
            "MR",
            m => new() { ClusterId = m.ClusterId, Member = m.Member.Value },
            p => new(p.ClusterId, new MemberId(p.Member)));
    }

    public override int Identifier => 2105;
}
