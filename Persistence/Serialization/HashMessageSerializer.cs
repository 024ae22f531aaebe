using ActorEtcd.Alarms;
using Akka.Actor;

namespace ActorEtcd.Persistence.Serialization;

/// <summary>Serializes hash check messages. Schema: <c>Protos/peers.proto</c>.</summary>
internal sealed class HashMessageSerializer : PeerSerializer
{
    public HashMessageSerializer(ExtendedActorSystem system)
        : base(system, "hash check")
    {
        Map<AskSum, Protos.AskSum>(
            "HA",
            m => new()
            {
                ClusterId = m.ClusterId,
                Round = m.Round,
                From = m.From,
                To = m.To,
                IsQuorumFull = m.IsQuorumFull,
            },
            p => new(p.ClusterId, p.Round, p.From, p.To) { IsQuorumFull = p.IsQuorumFull });
        Map<SumReply, Protos.SumReply>(
            "HS",
            m => new()
            {
                ClusterId = m.ClusterId,
                Round = m.Round,
                Member = m.Member.Value,
                From = m.From,
                To = m.To,
                Sum = m.Sum,
                State = m.State,
                IsDiskFull = m.IsDiskFull,
            },
            p => new(p.ClusterId, p.Round, new MemberId(p.Member), p.From, p.To, p.Sum)
            {
                State = p.State,
                IsDiskFull = p.IsDiskFull,
            });
        Map<AskKeyHash, Protos.AskKeyHash>(
            "HQ",
            m => new() { ClusterId = m.ClusterId, Round = m.Round, Revision = m.Revision },
            p => new(p.ClusterId, p.Round, p.Revision));
        Map<KeyHashReply, Protos.KeyHashReply>(
            "HK",
            m => new()
            {
                ClusterId = m.ClusterId,
                Round = m.Round,
                Member = m.Member.Value,
                Revision = m.Revision,
                CompactRevision = m.CompactRevision,
                Hash = m.Hash,
            },
            p => new(p.ClusterId, p.Round, new MemberId(p.Member), p.Revision, p.CompactRevision, p.Hash));
    }

    public override int Identifier => 2107;
}
