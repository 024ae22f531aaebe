namespace ActorEtcd.Store;

/// <summary>Encodes the records of one keys-only range from the index, into shared arrays. Only a key with a lease needs its stored record.</summary>
internal sealed class KeysOnlyRecords
{
    /// <summary>Below the size of large objects.</summary>
    private const int ChunkBytesMax = 64 * 1024;

    private byte[] _chunk = [];
    private int _used;

    public ReadOnlyMemory<byte> Encode(ReadOnlySpan<byte> key, RevisionNode node)
    {
        var (created, version, hasLease) = node.Generation;
        var lease = hasLease ? KeyValue.Parse(node.Record().Span).Lease : LeaseId.None;
        var size = KeyValueEncoding.Size(key.Length, created, node.Main, version, valueLength: 0, lease);
        if (size > _chunk.Length - _used)
        {
            (_chunk, _used) = (new byte[Math.Max(size, Math.Min(2 * _chunk.Length, ChunkBytesMax))], 0);
        }

        var record = _chunk.AsMemory(_used, size);
        _used += KeyValueEncoding.Write(record.Span, key, created, node.Main, version, value: default, lease);
        return record;
    }
}
