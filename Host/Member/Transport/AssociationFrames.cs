using ActorEtcd.Persistence.Protos;
using Akka.Actor;
using Google.Protobuf;

namespace ActorEtcd.Host.Member.Transport;

/// <summary>The control messages of Akka.Remote's association protocol.</summary>
internal static class AssociationFrames
{
    private const int AssociateCommand = 1;

    /// <summary>An instruction with the command HEARTBEAT.</summary>
    public static byte[] Heartbeat { get; } = [0x12, 0x02, 0x08, 0x03];

    /// <summary>The first message of an association.</summary>
    /// <param name="origin">The sender's address, without Akka's protocol prefix.</param>
    /// <param name="uid">Identifies the sender's actor system.</param>
    public static byte[] Associate(Address origin, long uid)
    {
        var address = new AssociationAddress
        {
            System = origin.System,
            Host = origin.Host!,
            Port = origin.Port!.Value,
            Protocol = origin.Protocol,
        };
        var handshake = new AssociationHandshake { Origin = address, Uid = uid };
        var instruction = new AssociationInstruction { Command = AssociateCommand, Handshake = handshake };
        return new AssociationFrame { Instruction = instruction }.ToByteArray();
    }
}
