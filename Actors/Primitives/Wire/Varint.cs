using System.Numerics;
using System.Runtime.CompilerServices;

namespace ActorEtcd.Wire;

/// <summary>Protobuf's variable-length integers.</summary>
internal static class Varint
{
    public const int LengthMax = 10;

    private const int BitsPerByte = 7;

    // The number of bits divided by seven and rounded up, without a division.
    public static int Size(ulong value) => ((BitOperations.Log2(value | 1) * 9) + 73) >> 6;

    /// <returns>The number of bytes written.</returns>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static int Write(Span<byte> target, ulong value)
    {
        var position = 0;
        while (value >= 0x80)
        {
            target[position++] = (byte)(value | 0x80);
            value >>= BitsPerByte;
        }

        target[position++] = (byte)value;
        return position;
    }

    public static ulong Read(scoped ref ReadOnlySpan<byte> source)
        => TryRead(ref source, out var value) ? value : throw new InvalidDataException("unterminated varint");

    /// <summary>Reads a number and advances the span; false if it is malformed.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static bool TryRead(scoped ref ReadOnlySpan<byte> source, out ulong value)
    {
        value = 0;
        for (var position = 0; position < source.Length && position < LengthMax; position++)
        {
            var part = source[position];
            value |= (ulong)(part & 0x7f) << (position * BitsPerByte);
            if (part < 0x80)
            {
                source = source[(position + 1)..];
                return true;
            }
        }

        return false;
    }
}
