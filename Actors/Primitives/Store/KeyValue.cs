using ActorEtcd.Wire;

namespace ActorEtcd.Store;

/// <summary>
/// An encoded <c>mvccpb.KeyValue</c> read in place. The spans point into the record, so the record's memory must
/// stay referenced while they are used.
/// </summary>
internal readonly ref struct KeyValue
{
    internal const int KeyTag = (1 << 3) | 2;
    internal const int CreateTag = 2 << 3;
    internal const int ModTag = 3 << 3;
    internal const int VersionTag = 4 << 3;
    internal const int ValueTag = (5 << 3) | 2;
    internal const int LeaseTag = 6 << 3;

    private KeyValue(
        ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long create, long mod, long version, long lease)
    {
        Key = key;
        Value = value;
        CreateRevision = create;
        ModRevision = mod;
        Version = version;
        Lease = new LeaseId(lease);
    }

    public ReadOnlySpan<byte> Key { get; }

    public ReadOnlySpan<byte> Value { get; }

    /// <summary>The main revision at which the key was last created; 0 in a tombstone.</summary>
    public long CreateRevision { get; }

    /// <summary>The main revision of this change; 0 in a tombstone.</summary>
    public long ModRevision { get; }

    /// <summary>The number of changes since creation, counting it; 0 in a tombstone.</summary>
    public long Version { get; }

    public LeaseId Lease { get; }

    /// <summary>Parses a record. Throws <see cref="InvalidDataException"/> if it is malformed.</summary>
    public static KeyValue Parse(ReadOnlySpan<byte> record)
    {
        ReadOnlySpan<byte> key = default, value = default;
        long create = 0, mod = 0, version = 0, lease = 0;
        var rest = record;
        while (!rest.IsEmpty)
        {
            var tag = Varint.Read(ref rest);
            switch (tag)
            {
                case KeyTag: key = ReadBytes(ref rest); break;
                case CreateTag: create = (long)Varint.Read(ref rest); break;
                case ModTag: mod = (long)Varint.Read(ref rest); break;
                case VersionTag: version = (long)Varint.Read(ref rest); break;
                case ValueTag: value = ReadBytes(ref rest); break;
                case LeaseTag: lease = (long)Varint.Read(ref rest); break;
                default: throw new InvalidDataException($"unexpected tag {tag} in a key-value record");
            }
        }

        return new KeyValue(key, value, create, mod, version, lease);
    }

    /// <summary>The key alone, which is always the first field.</summary>
    public static ReadOnlySpan<byte> ParseKey(ReadOnlySpan<byte> record)
    {
        var rest = record;
        if (Varint.Read(ref rest) != KeyTag)
        {
            throw new InvalidDataException("a key-value record does not begin with its key");
        }

        return ReadBytes(ref rest);
    }

    private static ReadOnlySpan<byte> ReadBytes(scoped ref ReadOnlySpan<byte> rest)
    {
        var length = Varint.Read(ref rest);
        if (length > (ulong)rest.Length)
        {
            throw new InvalidDataException($"a field of {length} bytes exceeds the remaining {rest.Length} bytes of its record");
        }

        var bytes = rest[..(int)length];
        rest = rest[(int)length..];
        return bytes;
    }
}
