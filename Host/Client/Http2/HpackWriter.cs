namespace ActorEtcd.Host.Client.Http2;

/// <summary>The parts that a header block is made of (RFC 7541, section 5).</summary>
internal static class HpackWriter
{
    /// <summary>An integer behind the flags of its first byte.</summary>
    public static void AppendInteger(OutputBuffer target, byte flags, int prefixBits, int value)
    {
        int mask = (1 << prefixBits) - 1;
        if (value < mask)
        {
            target.Append(1)[0] = (byte)(flags | value);
            return;
        }

        target.Append(1)[0] = (byte)(flags | mask);
        value -= mask;
        while (value >= 0x80)
        {
            target.Append(1)[0] = (byte)(value | 0x80);
            value >>= 7;
        }

        target.Append(1)[0] = (byte)value;
    }

    /// <summary>Writes a string literal without Huffman coding, which would cost more time than it saves.</summary>
    public static void AppendString(OutputBuffer target, ReadOnlySpan<byte> bytes)
    {
        AppendInteger(target, flags: 0, prefixBits: 7, bytes.Length);
        target.Append(bytes);
    }
}
