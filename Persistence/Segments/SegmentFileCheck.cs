using System.Buffers;
using ActorEtcd.Persistence.Files;
using ActorEtcd.Store;
using Microsoft.Win32.SafeHandles;

namespace ActorEtcd.Persistence.Segments;

/// <summary>Verifies a segment's file without loading it into memory.</summary>
internal static class SegmentFileCheck
{
    private const int ChunkBytes = 256 * 1024;

    /// <summary>
    /// Verifies the file on disk, after evicting it from the page cache. Throws <see cref="SegmentCorruptedException"/> or an I/O
    /// exception.
    /// </summary>
    public static void Verify(string path, SegmentInfo info, PinnedDirectories files)
    {
        using var file = files.OpenToRead(path);
        files.DropCache(file);
        if (Checksum(path, file, info.Length, files) == info.Crc)
        {
            return;
        }

        // Read the file again to find the offset. If it is intact now, the corruption happened in transit and not on disk.
        files.DropCache(file);
        var bytes = new byte[info.Length];
        FileBytes.ReadExactly(file, bytes, files);
        SegmentCheck.Verify(path, bytes, info);
    }

    public static uint Checksum(string path, SafeFileHandle file, int length, PinnedDirectories files)
    {
        var chunk = ArrayPool<byte>.Shared.Rent(Math.Min(length, ChunkBytes));
        try
        {
            var crc = 0u;
            for (var position = 0; position < length;)
            {
                var wanted = Math.Min(chunk.Length, length - position);
                var count = files.Read(file, chunk.AsSpan(0, wanted), position);
                if (count == 0)
                {
                    throw new SegmentCorruptedException(path, position, $"truncated: expected {length} bytes");
                }

                crc = Crc32C.Append(crc, chunk.AsSpan(0, count));
                position += count;
            }

            return crc;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(chunk);
        }
    }
}
