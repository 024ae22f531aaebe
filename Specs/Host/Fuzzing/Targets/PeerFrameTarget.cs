using System.Text;
using ActorEtcd.Host.Member.Transport;
using ActorEtcd.Wire;
using Akka.Remote;
using Google.Protobuf;
using Xunit;

namespace ActorEtcd.Specs.Host.Fuzzing.Targets;

/// <summary>
/// The chunks and envelopes of a peer connection. The allow list must see the recipient and serializer that Akka.Remote's own
/// parser finds. A part is a frame.
/// </summary>
internal sealed class PeerFrameTarget : FuzzTarget
{
    private const int ChunkBytes = 50;
    private const string Recipient = "akka.etcd://etcd@1:1/user/etcd/raft";

    public static byte[] Field(int number, params byte[] content)
    {
        byte[] bytes = new byte[ProtoSize.Message(number, content.Length)];
        var writer = new ProtoWriter(bytes);
        writer.Message(number, content);
        return bytes;
    }

    /// <summary>Akka.Remote's payload: the message, its serializer and its manifest.</summary>
    public static byte[] Payload(int serializer, byte[] message)
        => [.. Field(1, message), 0x10, (byte)(serializer | 0x80), (byte)(serializer >> 7), .. Field(3, [.. "HB1"u8])];

    public static byte[] Envelope(byte[] payload) => [.. Field(1, Field(1, Encoding.UTF8.GetBytes(Recipient))), .. Field(2, payload)];

    public override IEnumerable<FuzzInput> Seeds(Random random) =>
    [
        new("message", Field(1, Field(2, Envelope(Payload(2101, [1, 2, 3])))), AssociationFrames.Heartbeat),
        new("selection", Field(1, Field(2, Envelope(Payload(6, Field(1, Payload(5, [4, 5]))))))),
    ];

    public override byte[] Assemble(FuzzInput input) => Concat(input.Parts.SelectMany(static part => part.Chunk(ChunkBytes).Select(chunk =>
    {
        byte[] bytes = [.. new byte[PeerFrames.HeaderSize], .. chunk];
        PeerFrames.WriteHeader(bytes, isUrgent: false, chunk.Length, new PeerFrame(part, default));
        return bytes;
    })));

    public override bool Check(string kind, byte[] bytes)
    {
        var inbox = new PeerInbox(frameBytesMax: 1 << 20);
        try
        {
            foreach (byte[] fragment in bytes.Chunk(Math.Min(FragmentBytes(bytes), 1024)))
            {
                inbox.Receive(new MemoryStream(fragment));
                while (inbox.Next() is { } frame)
                {
                    CheckAdmitted(frame.Head.ToArray(), PeerEnvelope.Read(frame.Head));
                }
            }

            return true;
        }
        catch (Exception error) when (error is InvalidDataException or MalformedMessageException)
        {
            return false;
        }
    }

    private static void CheckAdmitted(byte[] frame, PeerEnvelope ours)
    {
        if (ours.Kind is PeerEnvelopeKind.Control or PeerEnvelopeKind.Heartbeat || !PeerProtocol.Admits(ours)
            || Try<IMessage, InvalidProtocolBufferException>(() => Parse("AkkaProtocolMessage", ByteString.CopyFrom(frame))) is not { } protocol
            || Try<IMessage, InvalidProtocolBufferException>(() => Parse("AckAndEnvelopeContainer", Get(protocol, 1))) is not { } container)
        {
            return;
        }

        Assert.True(Get(protocol, 2) is null, "an admitted message carries an instruction");
        object? payload = Get(container, 2, 2);
        if (ours.Kind == PeerEnvelopeKind.Selection)
        {
            Assert.Equal(6, Get(payload, 2));
            payload = Get(Try<IMessage, InvalidProtocolBufferException>(() => Parse("SelectionEnvelope", Get(payload, 1))), 1);
        }

        Assert.True(payload is null || ours.Serializer.Equals(Get(payload, 2)), "Akka.Remote finds another serializer");
        Assert.Equal((string?)Get(container, 2, 1, 1) ?? string.Empty, Encoding.UTF8.GetString(ours.Recipient.Span));
    }

    private static IMessage Parse(string type, object? bytes)
    {
        var message = (IMessage)Activator.CreateInstance(typeof(RemoteSettings).Assembly.GetType($"Akka.Remote.Serialization.Proto.Msg.{type}")!)!;
        message.MergeFrom((ByteString)bytes!);
        return message;
    }

    private static object? Get(object? message, params int[] fields)
        => fields.Aggregate(message, static (outer, field) => outer is IMessage known ? known.Descriptor.Fields[field].Accessor.GetValue(known) : null);
}
