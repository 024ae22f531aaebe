using ActorEtcd.Persistence.EtcdData;

namespace ActorEtcd.Host.Tools.Utl;

/// <summary>The keys that a database file has at one revision, without their values.</summary>
internal sealed class LiveKeys
{
    private readonly Dictionary<byte[], Revision>.AlternateLookup<ReadOnlySpan<byte>> _puts
        = new Dictionary<byte[], Revision>(new KeyComparer()).GetAlternateLookup<ReadOnlySpan<byte>>();

    /// <summary>Reads all records.</summary>
    public LiveKeys(EtcdDatabase database, long revision)
    {
        foreach (var record in database.Records(reusesMemory: true).Where(record => record.Revision.Main <= revision))
        {
            if (record.IsTombstone)
            {
                _puts.Remove(record.Key);
            }
            else
            {
                _puts[record.Key] = record.Revision;
            }
        }
    }

    public int Count => _puts.Dictionary.Count;

    /// <summary>The revision of the key's newest put; null if the key does not exist.</summary>
    public Revision? PutOf(ReadOnlySpan<byte> key) => _puts.TryGetValue(key, out var put) ? put : null;

    private sealed class KeyComparer : IEqualityComparer<byte[]>, IAlternateEqualityComparer<ReadOnlySpan<byte>, byte[]>
    {
        public bool Equals(byte[]? left, byte[]? right) => left.AsSpan().SequenceEqual(right);

        public bool Equals(ReadOnlySpan<byte> left, byte[] right) => left.SequenceEqual(right);

        public int GetHashCode(byte[] key) => GetHashCode(key.AsSpan());

        public int GetHashCode(ReadOnlySpan<byte> key)
        {
            var hash = new HashCode();
            hash.AddBytes(key);
            return hash.ToHashCode();
        }

        public byte[] Create(ReadOnlySpan<byte> key) => key.ToArray();
    }
}
