using ActorEtcd.Persistence.Serialization;

namespace ActorEtcd.Host.Member.Transport;

/// <summary>
/// The allow list for peer messages: our serializers to the node's actors, and Akka.Cluster's to its own. Without it Akka.Remote would
/// accept any message for any actor, including system messages, remote deployment and sender-chosen types.
/// </summary>
internal static class PeerProtocol
{
    private const int LeaseSerializer = 2103;
    private const int ClusterSerializer = 5;

    /// <summary>The serializers of Raft, leases, segments, members and hashes. Log events (2102) are never sent.</summary>
    private static readonly int[] OwnSerializers = [RaftMessageSerializer.Number, LeaseSerializer, 2104, 2105, 2107];

    private static ReadOnlySpan<byte> NodePath => "/user/etcd/"u8;

    private static ReadOnlySpan<byte> ClusterPath => "/system/cluster/"u8;

    /// <summary>Whether a message from another member may come in.</summary>
    public static bool Admits(in PeerEnvelope envelope) => envelope.Kind switch
    {
        PeerEnvelopeKind.Selection => envelope.Serializer == ClusterSerializer,
        _ when envelope.Serializer == ClusterSerializer => PathOf(envelope.Recipient.Span).StartsWith(ClusterPath),
        _ => OwnSerializers.AsSpan().Contains(envelope.Serializer) && PathOf(envelope.Recipient.Span).StartsWith(NodePath),
    };

    /// <summary>Whether a message is Akka.Cluster's.</summary>
    public static bool IsOfCluster(in PeerEnvelope envelope) => envelope.Serializer == ClusterSerializer;

    /// <summary>Whether a message uses the urgent lane, as heartbeats and votes do. Raft tolerates the reordering.</summary>
    public static bool IsUrgent(in PeerEnvelope envelope) =>
        envelope.Serializer == RaftMessageSerializer.Number && RaftMessageCodec.IsUrgent(envelope.Manifest.Span);

    /// <summary>Leases would expire if their renewals waited behind the entries for a lagging follower.</summary>
    public static bool IsRenewal(in PeerEnvelope envelope) => envelope.Serializer == LeaseSerializer;

    // akka.etcd://etcd@98313dff83b8192d:1/user/etcd/raft#1234
    private static ReadOnlySpan<byte> PathOf(ReadOnlySpan<byte> recipient)
    {
        var host = recipient.IndexOf("://"u8);
        if (host < 0)
        {
            return default;
        }

        var rest = recipient[(host + 3)..];
        var slash = rest.IndexOf((byte)'/');

        // Akka takes ".." for the parent.
        return slash < 0 || rest.IndexOf("/.."u8) >= 0 ? default : rest[slash..];
    }
}
