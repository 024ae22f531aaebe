using ActorEtcd.Lease;
using Akka.Actor;

namespace ActorEtcd.Persistence.Serialization;

/// <summary>Serializes messages between lease actors. Schema: <c>Protos/peers.proto</c>.</summary>
internal sealed class LeaseMessageSerializer : PeerSerializer
{
    public LeaseMessageSerializer(ExtendedActorSystem system)
        : base(system, "lease")
    {
        Map<AskLeader, Protos.AskLeader>(
            "LA",
            m => new() { Correlation = m.Correlation, Id = m.Id.Value, Renew = m.Renew },
            p => new(p.Correlation, new LeaseId(p.Id), p.Renew));
        Map<LeaderReplied, Protos.LeaderReplied>(
            "LR",
            m => new()
            {
                Correlation = m.Correlation,
                RemainingSecondsPlusOne = m.Ttl.RemainingSeconds + 1,
                GrantedSeconds = m.Ttl.GrantedSeconds,
            },
            p => new(p.Correlation, new LeaseTtl(p.RemainingSecondsPlusOne - 1, p.GrantedSeconds)));
        Map<LeaderIsElsewhere, Protos.LeaderIsElsewhere>(
            "LE",
            m => new() { Correlation = m.Correlation },
            p => new(p.Correlation));
    }

    public override int Identifier => 2103;
}
