using System.Buffers;

namespace ActorEtcd.Persistence;

/// <summary>
/// Pooled buffers. The large ones are in a pool that a full garbage collection discards. The shared pool would keep a burst's buffers for
/// dozens of such collections, and each of them keeps a whole region of the heap from being returned to the operating system.
/// </summary>
internal static class BufferPool
{
    private const int SmallBytesMax = 32 * 1024;
    private const int LargeBytesMax = 1 << 30;
    private const int LargeArraysPerSize = 256;

    private static readonly WeakReference<ArrayPool<byte>[]> LargeHolder = new(null!);

    private static ArrayPool<byte> Large
    {
        get
        {
            if (!LargeHolder.TryGetTarget(out var holder))
            {
                // Pinned objects count as old, so the frequent collections of young objects leave the pool alone.
                holder = GC.AllocateArray<ArrayPool<byte>>(1, pinned: true);
                holder[0] = ArrayPool<byte>.Create(LargeBytesMax, LargeArraysPerSize);
                LargeHolder.SetTarget(holder);
            }

            return holder[0];
        }
    }

    public static byte[] Rent(int minimumLength) => minimumLength <= SmallBytesMax
        ? ArrayPool<byte>.Shared.Rent(minimumLength)
        : HeapLimit.WithLargeArrays(minimumLength, static length => Large.Rent(length));

    /// <summary>A large array is not kept while the heap is getting full, because bursts of different sizes would add up.</summary>
    public static void Return(byte[] array)
    {
        if (array.Length <= SmallBytesMax)
        {
            ArrayPool<byte>.Shared.Return(array);
        }
        else if (HeapLimit.Bytes - GC.GetTotalMemory(forceFullCollection: false) > Math.Min(HeapLimit.Bytes / 4 * 3, 1L << 30))
        {
            Large.Return(array);
        }
    }
}
