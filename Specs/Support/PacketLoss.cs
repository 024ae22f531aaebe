using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace ActorEtcd.Specs.Support;

/// <summary>
/// Makes Linux drop packets as they arrive at one socket, so that the sender's TCP has to retransmit them. Recent
/// kernels allow this only to root.
/// </summary>
internal static class PacketLoss
{
    private const int SolSocket = 1;
    private const int SoAttachFilter = 26;

    // Classic BPF, as in <linux/filter.h>.
    private const ushort Load = 0x20;
    private const ushort JumpIfAtLeast = 0x35;
    private const ushort KeepBytes = 0x06;
    private const uint RandomNumber = 0xFFFFF038;

    public static unsafe void Set(Socket socket, int percent)
    {
        Instruction[] filter =
        [
            new(Load, 0, 0, RandomNumber),
            new(JumpIfAtLeast, 0, 1, uint.MaxValue / 100 * (uint)percent),
            new(KeepBytes, 0, 0, uint.MaxValue),
            new(KeepBytes, 0, 0, 0),
        ];
        fixed (Instruction* first = filter)
        {
            ReadOnlySpan<nint> program = [filter.Length, (nint)first];
            socket.SetRawSocketOption(SolSocket, SoAttachFilter, MemoryMarshal.AsBytes(program));
        }
    }

    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct Instruction(ushort Code, byte SkipIfTrue, byte SkipIfFalse, uint Operand);
}
