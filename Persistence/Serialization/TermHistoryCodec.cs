using System.Buffers.Binary;
using System.Collections.Immutable;
using ActorEtcd.Log;
using ActorEtcd.Wire;

namespace ActorEtcd.Persistence.Serialization;

/// <summary>The wire form of <see cref="TermHistory"/>: one field with the index, term and nonce of each start, little endian.</summary>
internal static class TermHistoryCodec
{
    private const int NonceAt = 2 * sizeof(long);
    private const int StartSize = NonceAt + sizeof(uint);

    public static int Size(int field, TermHistory? terms) => terms is null ? 0 : ProtoSize.Message(field, terms.Starts.Length * StartSize);

    public static void Write(ref ProtoWriter writer, int field, TermHistory? terms)
    {
        if (terms is not null)
        {
            writer.Message(field, Encode(terms));
        }
    }

    public static byte[] Encode(TermHistory terms)
    {
        var bytes = new byte[terms.Starts.Length * StartSize];
        var rest = bytes.AsSpan();
        foreach (var start in terms.Starts)
        {
            BinaryPrimitives.WriteInt64LittleEndian(rest, start.Index);
            BinaryPrimitives.WriteInt64LittleEndian(rest[sizeof(long)..], start.Term);
            BinaryPrimitives.WriteUInt32LittleEndian(rest[NonceAt..], start.Nonce);
            rest = rest[StartSize..];
        }

        return bytes;
    }

    /// <summary>Of a longer history, which a later release may write, only the latest terms are read.</summary>
    public static TermHistory Decode(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length % StartSize != 0)
        {
            throw new MalformedMessageException($"a term history has a multiple of {StartSize} bytes, not {bytes.Length}");
        }

        var starts = ImmutableArray.CreateBuilder<TermStart>(Math.Min(bytes.Length / StartSize, TermHistory.TermsMax));
        for (var rest = bytes[^(starts.Capacity * StartSize)..]; !rest.IsEmpty; rest = rest[StartSize..])
        {
            starts.Add(new TermStart(
                BinaryPrimitives.ReadInt64LittleEndian(rest),
                BinaryPrimitives.ReadInt64LittleEndian(rest[sizeof(long)..]),
                BinaryPrimitives.ReadUInt32LittleEndian(rest[NonceAt..])));
        }

        return new TermHistory(starts.MoveToImmutable());
    }
}
