using ActorEtcd.Wire;
using static ActorEtcd.Store.KeyValue;

namespace ActorEtcd.Store;

/// <summary>
/// Writes <c>mvccpb.KeyValue</c> with the bytes that etcd writes: fields in order of number, zero fields left out.
/// HashKV matches etcd's only if the bytes are identical.
/// </summary>
internal static class KeyValueEncoding
{
    public static int Size(int keyLength, long create, long mod, long version, int valueLength, LeaseId lease) =>
        SizeOfBytes(keyLength) + SizeOfNumber(create) + SizeOfNumber(mod) + SizeOfNumber(version)
        + SizeOfBytes(valueLength) + SizeOfNumber(lease.Value);

    /// <summary>Writes the record and returns its length.</summary>
    public static int Write(
        Span<byte> target,
        ReadOnlySpan<byte> key,
        long create,
        long mod,
        long version,
        ReadOnlySpan<byte> value,
        LeaseId lease)
    {
        var position = WriteBytes(target, KeyTag, key);
        position += WriteNumber(target[position..], CreateTag, create);
        position += WriteNumber(target[position..], ModTag, mod);
        position += WriteNumber(target[position..], VersionTag, version);
        position += WriteBytes(target[position..], ValueTag, value);
        position += WriteNumber(target[position..], LeaseTag, lease.Value);
        return position;
    }

    public static byte[] Encode(
        ReadOnlySpan<byte> key, long create, long mod, long version, ReadOnlySpan<byte> value, LeaseId lease)
    {
        var record = new byte[Size(key.Length, create, mod, version, value.Length, lease)];
        Write(record, key, create, mod, version, value, lease);
        return record;
    }

    /// <summary>Encodes a delete event: the key and the revision of the deletion.</summary>
    public static byte[] EncodeDeletion(ReadOnlySpan<byte> key, long modRevision) =>
        Encode(key, create: 0, modRevision, version: 0, value: default, LeaseId.None);

    /// <summary>The part of a record that is its key. It does not read the record.</summary>
    public static ReadOnlyMemory<byte> KeyOf(ReadOnlyMemory<byte> record, int keyLength)
        => record[..SizeOfBytes(keyLength)][^keyLength..];

    /// <summary>The record without its value, for keys-only requests. It refers to the record.</summary>
    public static ReadOnlyMemory<byte> WithoutValue(ReadOnlyMemory<byte> record)
    {
        var kv = KeyValue.Parse(record.Span);

        // Spans compare by position, so a record whose last bytes merely equal its value does not count.
        var endsWithValue = kv.Value.IsEmpty || kv.Value == record.Span[^kv.Value.Length..];
        return endsWithValue
            ? record[..^SizeOfBytes(kv.Value.Length)]
            : StrippedRecord.Of(
                record, Size(kv.Key.Length, kv.CreateRevision, kv.ModRevision, kv.Version, valueLength: 0, kv.Lease));
    }

    private static int SizeOfBytes(int length) => length == 0 ? 0 : 1 + Varint.Size((ulong)length) + length;

    private static int SizeOfNumber(long value) => value == 0 ? 0 : 1 + Varint.Size((ulong)value);

    private static int WriteBytes(Span<byte> target, byte tag, ReadOnlySpan<byte> bytes)
    {
        if (bytes.IsEmpty)
        {
            return 0;
        }

        target[0] = tag;
        var start = 1 + Varint.Write(target[1..], (ulong)bytes.Length);
        bytes.CopyTo(target[start..]);
        return start + bytes.Length;
    }

    private static int WriteNumber(Span<byte> target, byte tag, long value)
    {
        if (value == 0)
        {
            return 0;
        }

        target[0] = tag;
        return 1 + Varint.Write(target[1..], (ulong)value);
    }
}
