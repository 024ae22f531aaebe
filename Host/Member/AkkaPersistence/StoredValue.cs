using ActorEtcd.Client;

namespace ActorEtcd.Host.Member.AkkaPersistence;

/// <summary>The frame of event records and snapshot records: a version byte, then fields in the encoding of <see cref="BinaryWriter"/>.</summary>
internal static class StoredValue
{
    private const byte Version = 1;

    public static byte[] Encode(Action<BinaryWriter> write)
    {
        using var stream = new MemoryStream();
        using var writer = new BinaryWriter(stream);
        writer.Write(Version);
        write(writer);
        return stream.ToArray();
    }

    public static T Decode<T>(EtcdEntry entry, Func<BinaryReader, T> read)
    {
        using var reader = new BinaryReader(new MemoryStream(entry.Value.ToArray()));
        try
        {
            return reader.ReadByte() is var version and not Version
                ? throw new InvalidDataException($"{entry.Key} has the format version {version}; upgrade ActorEtcd in this application")
                : read(reader);
        }
        catch (Exception failure) when (failure is IOException or FormatException or ArgumentException)
        {
            throw Corrupt(entry.Key, failure);
        }
    }

    public static InvalidDataException Corrupt(Bytes key, Exception? cause = null)
        => new($"{key} is corrupt or was changed by another program; restore it from a backup", cause);

    /// <summary>Reads a count and that many items. A corrupt count allocates nothing.</summary>
    public static T[] ReadList<T>(BinaryReader reader, Func<BinaryReader, T> read)
    {
        var items = new List<T>();
        for (var count = reader.Read7BitEncodedInt(); count > 0; count--)
        {
            items.Add(read(reader));
        }

        return [.. items];
    }
}
