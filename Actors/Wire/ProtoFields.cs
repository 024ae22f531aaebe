using System.Collections.Immutable;
using System.Text;

namespace ActorEtcd.Wire;

/// <summary>
/// The fields of a protobuf message by number. An absent field has its default value, and of several the last counts.
/// Each lookup scans and checks the whole message, so hot paths use <see cref="ProtoReader"/> directly.
/// </summary>
internal readonly struct ProtoFields(ReadOnlyMemory<byte> message)
{
    public bool Has(int field) => new ProtoReader(message).Seek(field);

    public ulong UInt64(int field)
    {
        var value = 0UL;
        for (var reader = new ProtoReader(message); reader.Seek(field);)
        {
            value = reader.UInt64();
        }

        return value;
    }

    public long Int64(int field) => (long)UInt64(field);

    public int Int32(int field) => (int)UInt64(field);

    public bool Bool(int field) => UInt64(field) != 0;

    /// <summary>A slice of the message.</summary>
    public ReadOnlyMemory<byte> Bytes(int field)
    {
        ReadOnlyMemory<byte> value = default;
        for (var reader = new ProtoReader(message); reader.Seek(field);)
        {
            value = reader.Bytes();
        }

        return value;
    }

    public string String(int field) => Encoding.UTF8.GetString(Bytes(field).Span);

    public ImmutableArray<string> Strings(int field) => Messages(field, static text => text.Text);

    public ImmutableArray<T> Messages<T>(int field, Func<ProtoFields, T> read)
    {
        var values = ImmutableArray.CreateBuilder<T>();
        for (var reader = new ProtoReader(message); reader.Seek(field);)
        {
            values.Add(read(reader.Bytes()));
        }

        return values.DrainToImmutable();
    }

    public static implicit operator ProtoFields(ReadOnlyMemory<byte> message) => new(message);

    public static implicit operator ProtoFields(byte[] message) => new(message);

    private string Text => Encoding.UTF8.GetString(message.Span);
}
