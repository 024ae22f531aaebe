using System.Buffers.Binary;
using ActorEtcd.Wire;
using Akka.Actor;

namespace ActorEtcd.Host.Member.Transport;

/// <summary>The control messages of Akka.Remote's association protocol. Field numbers are from its <c>WireFormats.proto</c>.</summary>
internal static class AssociationFrames
{
    private const int InstructionField = 2;
    private const int AssociateCommand = 1;

    /// <summary>An instruction with the command HEARTBEAT.</summary>
    public static byte[] Heartbeat { get; } = [0x12, 0x02, 0x08, 0x03];

    /// <summary>The first message of an association.</summary>
    /// <param name="origin">The sender's address, without Akka's protocol prefix.</param>
    /// <param name="uid">Identifies the sender's actor system.</param>
    public static byte[] Associate(Address origin, long uid)
    {
        var address = Encode((ref writer) =>
        {
            writer.String(1, origin.System);
            writer.String(2, origin.Host!);
            writer.Int64(3, origin.Port!.Value);
            writer.String(4, origin.Protocol);
        });
        var handshake = Encode((ref writer) =>
        {
            Span<byte> fixed64 = stackalloc byte[sizeof(long)];
            BinaryPrimitives.WriteInt64LittleEndian(fixed64, uid);
            writer.Message(1, address);
            writer.Tag(2, WireType.Fixed64);
            writer.Raw(fixed64);
        });
        var instruction = Encode((ref writer) =>
        {
            writer.Int64(1, AssociateCommand);
            writer.Message(2, handshake);
        });
        return Encode((ref writer) => writer.Message(InstructionField, instruction));
    }

    private static byte[] Encode(Fields write)
    {
        var bytes = new byte[512];
        var writer = new ProtoWriter(bytes);
        write(ref writer);
        return bytes[..writer.Position];
    }

    private delegate void Fields(ref ProtoWriter writer);
}
