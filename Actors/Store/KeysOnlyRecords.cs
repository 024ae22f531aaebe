namespace ActorEtcd.Store;

/// <summary>Encodes the records of one keys-only range from the index, into shared arrays.</summary>
internal sealed class KeysOnlyRecords
{
    /// <summary>Below the size of large objects.</summary>
    private const int ChunkBytesMax = 64 * 1024;

    private byte[] _chunk = [];
    private int _used;

    public ReadOnlyMemory<byte> Encode(in ListedKey key)
    {
        var size = key.Size;
        if (size > _chunk.Length - _used)
        {
            (_chunk, _used) = (new byte[Math.Max(size, Math.Min(2 * _chunk.Length, ChunkBytesMax))], 0);
        }

        var record = _chunk.AsMemory(_used, size);
        _used += key.WriteTo(record.Span);
        return record;
    }
}
