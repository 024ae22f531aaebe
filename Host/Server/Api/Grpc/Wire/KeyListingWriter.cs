using System.Buffers;
using ActorEtcd.Store;

namespace ActorEtcd.Host.Server.Api.Grpc.Wire;

/// <summary>Encodes the keys of a <see cref="KeyListing"/> as the records of a <c>RangeResponse</c>.</summary>
internal static class KeyListingWriter
{
    private const int RecordsField = 2;
    private const int KeyField = 1;

    /// <summary>Four numbers of ten bytes, each with its tag.</summary>
    private const int NumbersBytesMax = 44;

    public static long SizeOf(KeyListing listing)
    {
        long size = 0;
        foreach (ref readonly var key in listing.Keys.AsSpan())
        {
            size += WireSize.Delimited(key.Size);
        }

        return size;
    }

    public static void Write(ref WireWriter writer, KeyListing listing)
    {
        foreach (ref readonly var key in listing.Keys.AsSpan())
        {
            Write(ref writer, key);
        }
    }

    /// <summary>The same bytes in pieces: long keys without copying, and the rest from a scratch buffer.</summary>
    public static IEnumerable<ReadOnlyMemory<byte>> Pieces(KeyListing listing, ArrayBufferWriter<byte> scratch)
    {
        for (int next = 0; next < listing.Count;)
        {
            var key = listing.Keys[next];
            if (IsShort(key))
            {
                yield return EncodeShortKeys(scratch, listing.Keys.AsSpan(), ref next);
                continue;
            }

            yield return EncodePart(scratch, key, WriteBeforeKey);
            yield return key.Key.Memory;
            yield return EncodePart(scratch, key, WriteAfterKey);
            next++;
        }
    }

    private static bool IsShort(in ListedKey key) => key.Key.Length <= ResponseWriter.CopiedRecordBytesMax;

    private static void Write(ref WireWriter writer, in ListedKey key)
    {
        WriteBeforeKey(ref writer, key);
        writer.WriteRaw(key.Key.Span);
        WriteAfterKey(ref writer, key);
    }

    private static void WriteBeforeKey(ref WireWriter writer, in ListedKey key)
    {
        writer.WriteDelimiter(RecordsField, key.Size);
        writer.WriteDelimiter(KeyField, key.Key.Length);
    }

    // A record without a key is the rest of the record. The store has no empty key.
    private static void WriteAfterKey(ref WireWriter writer, in ListedKey key)
    {
        Span<byte> numbers = stackalloc byte[NumbersBytesMax];
        writer.WriteRaw(numbers[..(key with { Key = default }).WriteTo(numbers)]);
    }

    private static ReadOnlyMemory<byte> EncodeShortKeys(
        ArrayBufferWriter<byte> scratch, ReadOnlySpan<ListedKey> keys, ref int next)
    {
        scratch.ResetWrittenCount();
        var writer = new WireWriter(scratch, expectedBytes: 0);
        while (next < keys.Length && IsShort(keys[next]) && writer.Written < ResponseWriter.CopiedPieceBytes)
        {
            Write(ref writer, keys[next++]);
        }

        writer.Flush();
        return scratch.WrittenMemory;
    }

    private static ReadOnlyMemory<byte> EncodePart(ArrayBufferWriter<byte> scratch, in ListedKey key, WritePart write)
    {
        scratch.ResetWrittenCount();
        var writer = new WireWriter(scratch, expectedBytes: 0);
        write(ref writer, key);
        writer.Flush();
        return scratch.WrittenMemory;
    }

    private delegate void WritePart(ref WireWriter writer, in ListedKey key);
}
