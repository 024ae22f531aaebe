using System.Buffers;

namespace ActorEtcd.Host.Server.Observability.Usage;

/// <summary>Splits keys into the levels by which usage is grouped.</summary>
internal static class KeyGroups
{
    /// <summary>Later bytes of a key are ignored.</summary>
    public const int KeyBytesMax = 192;

    /// <summary>The most levels below the requested prefix.</summary>
    public const int DepthMax = 8;

    private const int WordLengthMin = 3;

    private static readonly SearchValues<byte> Separators = SearchValues.Create(":-_.|#"u8);
    private static readonly SearchValues<byte> Letters = SearchValues.Create("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"u8);

    public static Bytes Truncate(Bytes key) => key.Length > KeyBytesMax ? key.Memory[..KeyBytesMax] : key.Memory;

    /// <summary>
    /// The end of the level that begins at <paramref name="start"/>: after the next slash; without one, after a separator or between
    /// a word and a number; otherwise the end of the key. The first byte never ends a level, so a leading slash is not a level.
    /// </summary>
    public static int LevelEnd(ReadOnlySpan<byte> key, int start)
    {
        if (start + 1 >= key.Length)
        {
            return key.Length;
        }

        var rest = key[(start + 1)..];
        if (rest.IndexOf((byte)'/') is >= 0 and var slash)
        {
            return start + slash + 2;
        }

        var word = rest.IndexOfAnyExcept(Letters);
        if (word + 1 >= WordLengthMin && char.IsAsciiDigit((char)rest[word]))
        {
            return start + word + 1;
        }

        return rest.IndexOfAny(Separators) is >= 0 and var separator ? start + separator + 2 : key.Length;
    }

    /// <summary>The row of a key that begins with the requested prefix: its first level that is not expanded.</summary>
    public static Bytes RowOf(Bytes key, int prefixLength, IReadOnlyList<Bytes> expanded)
    {
        var span = Truncate(key).Span;
        var end = LevelEnd(span, prefixLength);
        for (var depth = 0; depth < expanded.Count && span[..end].SequenceEqual(expanded[depth].Span); depth++)
        {
            end = LevelEnd(span, end);
        }

        return key.Memory[..end];
    }
}
