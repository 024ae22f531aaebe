using System.Security.Cryptography;

namespace ActorEtcd.Persistence.EtcdData;

/// <summary>The SHA-256 that follows the database in a snapshot. A database in a data directory has none.</summary>
internal static class SnapshotHash
{
    private const int SectorBytes = 512;
    private const long ProgressBytes = 256L << 20;

    /// <summary>As in etcd, the length decides: whole sectors plus a hash.</summary>
    public static bool IsPresent(string path)
    {
        using var file = Open(path);
        return file.Length % SectorBytes == SHA256.HashSizeInBytes;
    }

    /// <summary>Whether the length is that of a database alone. A file that is cut off can be neither.</summary>
    public static bool IsAbsent(string path)
    {
        using var file = Open(path);
        return file.Length % SectorBytes == 0;
    }

    /// <exception cref="EtcdDataException">The hash does not match.</exception>
    public static void Verify(string path, Action<long>? progress = null)
    {
        using var file = Open(path);
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var buffer = new byte[1024 * 1024];
        var rest = file.Length - SHA256.HashSizeInBytes;
        while (rest > 0)
        {
            var count = file.Read(buffer, 0, (int)Math.Min(buffer.Length, rest));
            if (count == 0)
            {
                throw new EtcdFileCorruptedException(path, file.Position, "the file was truncated while it was being read");
            }

            hash.AppendData(buffer, 0, count);
            rest -= count;
            if (file.Position % ProgressBytes < count)
            {
                progress?.Invoke(file.Position);
            }
        }

        var expected = new byte[SHA256.HashSizeInBytes];
        file.ReadExactly(expected);
        var actual = hash.GetHashAndReset();
        if (!actual.AsSpan().SequenceEqual(expected))
        {
            throw new EtcdDataException(
                $"{path} is corrupt: expected sha256 {Convert.ToHexStringLower(expected)}, got {Convert.ToHexStringLower(actual)}");
        }
    }

    private static FileStream Open(string path)
    {
        try
        {
            return new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.Read);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new EtcdDataException(FileFailure.Of(failure, path), failure);
        }
    }
}
