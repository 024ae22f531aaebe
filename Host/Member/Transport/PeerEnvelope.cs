using ActorEtcd.Wire;

namespace ActorEtcd.Host.Member.Transport;

/// <summary>
/// The recipient and serializer id of an Akka.Remote message. Field numbers are from Akka.Remote's <c>WireFormats.proto</c>.
/// </summary>
internal readonly record struct PeerEnvelope(PeerEnvelopeKind Kind, ReadOnlyMemory<byte> Recipient, int Serializer, ReadOnlyMemory<byte> Manifest, ReadOnlyMemory<byte> Content)
{
    private const int HeartbeatCommand = 3;

    /// <summary>The serializer of messages to an actor selection, which hold the real message.</summary>
    private const int ContainerSerializer = 6;

    /// <exception cref="MalformedMessageException">The bytes are no message of Akka.Remote.</exception>
    public static PeerEnvelope Read(ReadOnlyMemory<byte> frame)
    {
        var protocol = new ProtoReader(frame);
        if (!protocol.Next())
        {
            throw new MalformedMessageException("an empty message");
        }

        var envelope = protocol.Field == 1 ? ReadContainer(protocol.Bytes()) : ReadControl(protocol.Bytes());
        return protocol.Next() ? throw new MalformedMessageException("a frame with more than one payload or instruction") : envelope;
    }

    private static PeerEnvelope ReadControl(ReadOnlyMemory<byte> control)
    {
        var reader = new ProtoReader(control);
        var isHeartbeat = reader.Next() && reader.Field == 1 && reader.Int32() == HeartbeatCommand;
        return new PeerEnvelope(isHeartbeat ? PeerEnvelopeKind.Heartbeat : PeerEnvelopeKind.Control, default, 0, default, default);
    }

    private static PeerEnvelope ReadContainer(ReadOnlyMemory<byte> container) => SingleField(container, 2) is { IsEmpty: false } envelope
        ? ReadEnvelope(envelope)
        : new PeerEnvelope(PeerEnvelopeKind.Control, default, 0, default, default);

    private static PeerEnvelope ReadEnvelope(ReadOnlyMemory<byte> envelope)
    {
        var recipient = SingleField(SingleField(envelope, 1), 1);
        var (message, serializer, manifest) = ReadPayload(SingleField(envelope, 2));
        if (serializer == ContainerSerializer)
        {
            (message, serializer, manifest) = ReadPayload(SingleField(message, 1));
            return new PeerEnvelope(PeerEnvelopeKind.Selection, recipient, serializer, manifest, message);
        }

        return new PeerEnvelope(PeerEnvelopeKind.Message, recipient, serializer, manifest, message);
    }

    private static (ReadOnlyMemory<byte> Message, int Serializer, ReadOnlyMemory<byte> Manifest) ReadPayload(ReadOnlyMemory<byte> payload)
    {
        ReadOnlyMemory<byte> message = default;
        ReadOnlyMemory<byte> manifest = default;
        var serializer = 0;
        var reader = new ProtoReader(payload);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case 1: message = reader.Bytes(); break;
                case 2: serializer = reader.Int32(); break;
                case 3: manifest = reader.Bytes(); break;
                default: reader.Skip(); break;
            }
        }

        return (message, serializer, manifest);
    }

    // Akka.Remote parses the frame again and merges repeated fields, so a repetition could hide a recipient or serializer from the
    // allow list.
    private static ReadOnlyMemory<byte> SingleField(ReadOnlyMemory<byte> message, int field)
    {
        ReadOnlyMemory<byte> value = default;
        var count = 0;
        var reader = new ProtoReader(message);
        while (reader.Next())
        {
            if (reader.Field == field)
            {
                value = ++count == 1 ? reader.Bytes() : throw new MalformedMessageException($"field {field} of an envelope is repeated");
            }
            else
            {
                reader.Skip();
            }
        }

        return value;
    }
}

internal enum PeerEnvelopeKind
{
    /// <summary>Akka.Remote's associate, disassociate and acknowledgement messages.</summary>
    Control,

    /// <summary>Akka.Remote's transport heartbeat.</summary>
    Heartbeat,

    /// <summary>To an actor.</summary>
    Message,

    /// <summary>To an actor selection. The serializer id is that of the inner message.</summary>
    Selection,
}
