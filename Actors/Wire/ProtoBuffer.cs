namespace ActorEtcd.Wire;

/// <summary>A <see cref="ProtoWriter"/> that grows, so that no size is computed in advance. It costs a copy.</summary>
internal sealed class ProtoBuffer
{
    private byte[] _bytes = new byte[64];

    public delegate void Write<in T>(ref ProtoWriter writer, T value);

    public int Length { get; private set; }

    public static byte[] Encode<T>(T value, Action<ProtoBuffer, T> write)
    {
        var buffer = new ProtoBuffer();
        write(buffer, value);
        return buffer.Take();
    }

    public void UInt64(int field, ulong value) => Writer(ProtoSize.UInt64(field, value)).UInt64(field, value);

    public void Int64(int field, long value) => UInt64(field, (ulong)value);

    public void Bool(int field, bool value) => UInt64(field, value ? 1UL : 0UL);

    /// <summary>Also writes false.</summary>
    public void OptionalBool(int field, bool? value)
    {
        if (value is { } known)
        {
            var writer = Writer(ProtoSize.Tag(field) + 1);
            writer.Tag(field, WireType.Varint);
            writer.RawVarint(known ? 1UL : 0UL);
        }
    }

    public void Bytes(int field, ReadOnlySpan<byte> value) => Writer(ProtoSize.Bytes(field, value)).Bytes(field, value);

    public void String(int field, string value) => Writer(ProtoSize.String(field, value)).String(field, value);

    public void Strings(int field, IEnumerable<string> values)
    {
        foreach (var value in values)
        {
            String(field, value);
        }
    }

    /// <summary>An encoded nested message; written even when it is empty.</summary>
    public void Message(int field, ReadOnlySpan<byte> encoded)
        => Writer(ProtoSize.Message(field, encoded.Length)).Message(field, encoded);

    /// <summary>Writes a nested message in place, then moves it to make room for its tag and length.</summary>
    public void Message<T>(int field, T value, Action<ProtoBuffer, T> write)
    {
        var start = Length;
        write(this, value);
        var size = Length - start;
        Grow(ProtoSize.Message(field, size) - size);
        _bytes.AsSpan(start, size).CopyTo(_bytes.AsSpan(Length - size));
        new ProtoWriter(_bytes.AsSpan(start)).MessageHeader(field, size);
    }

    public void Messages<T>(int field, IEnumerable<T> values, Action<ProtoBuffer, T> write)
    {
        foreach (var value in values)
        {
            Message(field, value, write);
        }
    }

    /// <summary>Appends a nested message. The callback must write exactly <paramref name="size"/> bytes.</summary>
    public void AddMessage<T>(int field, int size, T value, Write<T> write)
    {
        var total = ProtoSize.Message(field, size);
        var writer = Writer(total);
        writer.MessageHeader(field, size);
        write(ref writer, value);
        Invariant.Check(writer.Position == total, $"wrote {writer.Position} bytes, expected {total}");
    }

    /// <summary>Returns a copy of the contents and clears the buffer.</summary>
    public byte[] Take()
    {
        var taken = _bytes.AsSpan(0, Length).ToArray();
        Length = 0;
        return taken;
    }

    private ProtoWriter Writer(int size) => new(Grow(size));

    private Span<byte> Grow(int size)
    {
        if (size > _bytes.Length - Length)
        {
            Array.Resize(ref _bytes, (int)Math.Min(Math.Max(2L * _bytes.Length, Length + (long)size), Array.MaxLength));
        }

        Length += size;
        return _bytes.AsSpan(Length - size, size);
    }
}
