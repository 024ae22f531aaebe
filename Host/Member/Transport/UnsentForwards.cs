using System.Text;
using ActorEtcd.Persistence.Serialization;
using ActorEtcd.Raft;

namespace ActorEtcd.Host.Member.Transport;

/// <summary>
/// Forwarded proposals never wait for a connection, because only the request batcher knows whether their callers still do. They go back
/// to it as refused, and it proposes again those that are still wanted.
/// </summary>
internal static class UnsentForwards
{
    /// <param name="frame">No byte of it may have been sent: its proposals could otherwise be applied twice.</param>
    public static ForwardNotSent Read(in PeerFrame frame)
    {
        var envelope = PeerEnvelope.Read(frame.Head);
        var encoded = frame.Bulk.IsEmpty ? envelope.Content : frame.Bulk;
        var message = RaftMessageCodec.Decode(encoded, Encoding.UTF8.GetString(envelope.Manifest.Span), clusterId: 0);
        return new ForwardNotSent(message switch
        {
            PeerMessage.ForwardProposals m => new(m.To, m.From, ProposalRefusal.NoLeader, m.Origin, m.Sequence, m.Payloads),
            PeerMessage.ForwardConfigurationChange m => new(m.To, m.From, ProposalRefusal.NoLeader, m.Origin, m.Sequence, [m.Change]),
            _ => throw new InvalidOperationException($"{message.GetType()} holds no forwarded proposals"),
        });
    }
}
