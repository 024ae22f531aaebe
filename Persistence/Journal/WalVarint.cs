using System.Buffers;
using ActorEtcd.Wire;

namespace ActorEtcd.Persistence.Journal;

/// <summary>The varints and length-prefixed strings of WAL records.</summary>
internal static class WalVarint
{
    public static void Write(IBufferWriter<byte> output, ulong value)
        => output.Advance(Varint.Write(output.GetSpan(Varint.LengthMax), value));

    public static void WriteText(IBufferWriter<byte> output, string text)
    {
        var length = System.Text.Encoding.UTF8.GetByteCount(text);
        Write(output, (ulong)length);
        System.Text.Encoding.UTF8.GetBytes(text, output.GetSpan(Math.Max(length, 1)));
        output.Advance(length);
    }

    /// <summary>Reads a length and that many bytes.</summary>
    public static bool TryReadBytes(ref ReadOnlySpan<byte> bytes, out ReadOnlySpan<byte> value)
    {
        value = default;
        if (!Varint.TryRead(ref bytes, out var length) || length > (ulong)bytes.Length)
        {
            return false;
        }

        value = bytes[..(int)length];
        bytes = bytes[(int)length..];
        return true;
    }
}
