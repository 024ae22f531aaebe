using System.Runtime.InteropServices;
using ActorEtcd.Persistence.Serialization;

namespace ActorEtcd.Host.Member.Transport;

/// <summary>
/// Joins Akka.Remote to the <see cref="PeerSession"/> of one peer. There is normally one association: outbound if this member sent
/// first, otherwise inbound. If both happen at once, Akka.Remote writes to the outbound one and reads from the inbound one.
/// </summary>
internal sealed class PeerAssociations(MemberId member, PeerContext context, PeerSession session)
{
    private readonly Lock _gate = new();
    private readonly List<PeerAssociation> _open = [];
    private volatile PeerAssociation? _reader;

    // Made up, and replaced with the associations, so that no quarantine in Akka.Remote matches it.
    private int _uid = NewUid();

    public PeerAssociation OpenOutbound()
    {
        lock (_gate)
        {
            var association = Open();
            _reader ??= association;
            return association;
        }
    }

    /// <summary>The association that receives the peer's messages. A new inbound one also lifts a gate in Akka.Remote.</summary>
    public PeerAssociation EnsureReader()
    {
        if (_reader is { } reader)
        {
            return reader;
        }

        lock (_gate)
        {
            if (_reader is null)
            {
                _reader = Open();
                context.Announce(_reader);
            }

            return _reader;
        }
    }

    public void Send(ReadOnlyMemory<byte> message, in PeerEnvelope envelope)
    {
        var frame = new PeerFrame(MemoryMarshal.AsMemory(message), PeerBulk.TakeOffer(envelope.Content.Span))
        {
            IsRaft = envelope.Serializer == RaftMessageSerializer.Number,
            IsForward = envelope.Serializer == RaftMessageSerializer.Number && RaftMessageCodec.IsForward(envelope.Manifest.Span),
        };
        var isOneChunk = frame.Length <= PeerFrames.ChunkBytesMax;
        session.Send(frame with
        {
            IsUrgent = isOneChunk && PeerProtocol.IsUrgent(envelope),
            IsRenewal = isOneChunk && PeerProtocol.IsRenewal(envelope),
        });
    }

    /// <summary>Akka.Remote has ended an association, usually to shut down. Everything else ends too, so both sides start afresh.</summary>
    public void Disassociate(PeerAssociation association)
    {
        lock (_gate)
        {
            if (!_open.Contains(association))
            {
                return;
            }

            EndAll();
        }

        session.Disconnect();
    }

    public void EndAll()
    {
        lock (_gate)
        {
            PeerAssociation[] ended = [.. _open];
            _open.Clear();
            (_reader, _uid) = (null, NewUid());
            Array.ForEach(ended, static association => association.End());
        }
    }

    private static int NewUid() => Random.Shared.Next(1, int.MaxValue);

    private PeerAssociation Open()
    {
        var remote = PeerContext.AddressOf(member);
        var association = new PeerAssociation(
            PeerContext.AddressOf(context.Setup.Self), remote, AssociationFrames.Associate(context.WithAdapters(remote), _uid), this);
        _open.Add(association);
        return association;
    }
}
