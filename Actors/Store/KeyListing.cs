using System.Collections.Immutable;
using ActorEtcd.Messages;

namespace ActorEtcd.Store;

/// <summary>
/// The records of a keys-only range. The server encodes them as its client reads, so a result that waits for a slow
/// client holds no copy of the keys, just as one with values holds none of the values.
/// </summary>
internal sealed class KeyListing(ImmutableArray<ListedKey> keys) : IDeferredRecords
{
    /// <summary>Below the size of large objects.</summary>
    private const int ChunkBytesMax = 64 * 1024;

    private ImmutableArray<ReadOnlyMemory<byte>> _encoded;

    public ImmutableArray<ListedKey> Keys => keys;

    public int Count => keys.Length;

    public ImmutableArray<ReadOnlyMemory<byte>> Encoded
    {
        get
        {
            if (_encoded.IsDefault)
            {
                ImmutableInterlocked.InterlockedInitialize(ref _encoded, Encode());
            }

            return _encoded;
        }
    }

    // The records share a few arrays.
    private ImmutableArray<ReadOnlyMemory<byte>> Encode()
    {
        var records = ImmutableArray.CreateBuilder<ReadOnlyMemory<byte>>(keys.Length);
        var (chunk, used) = (Array.Empty<byte>(), 0);
        foreach (var key in keys)
        {
            var size = key.Size;
            if (size > chunk.Length - used)
            {
                (chunk, used) = (new byte[Math.Max(size, Math.Min(2 * chunk.Length, ChunkBytesMax))], 0);
            }

            records.Add(chunk.AsMemory(used, size));
            used += key.WriteTo(chunk.AsSpan(used));
        }

        return records.MoveToImmutable();
    }
}
