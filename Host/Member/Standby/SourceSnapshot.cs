using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Persistence.EtcdData;
using ActorEtcd.Persistence.Files;
using ActorEtcd.Persistence.Platform;

namespace ActorEtcd.Host.Member.Standby;

/// <summary>Downloads and opens a snapshot of the source. It goes to a file, because etcd's database format cannot be read as a stream.</summary>
internal static class SourceSnapshot
{
    /// <summary>Left free for the member's own log and checkpoints.</summary>
    public const long SpareBytes = 128L << 20;

    public const long ProgressBytes = 256L << 20;

    /// <summary>Gigabytes of dirty pages would stall the fsyncs of this member's WAL.</summary>
    public const int FsyncBytes = 4 << 20;

    /// <summary>Long, because an ActorEtcd member reads its whole store before it sends the first byte. Keepalives detect a lost connection.</summary>
    private static readonly TimeSpan SilenceMax = TimeSpan.FromMinutes(5);

    /// <returns>The length of the file.</returns>
    /// <exception cref="StandbyException">The disk has no space for it.</exception>
    public static async Task<long> DownloadAsync(SourceMember source, string path, TimeProvider time, Action<string> progress, CancellationToken cancellationToken)
    {
        var call = await source.SnapshotAsync().ConfigureAwait(false);
        await using var cancelling = call.ConfigureAwait(false);

        // It holds password hashes.
        using var file = OwnerOnly.CreateFile(path);
        while (true)
        {
            var reading = call.TryReadAsync();
            await ((Task)reading.WaitAsync(SilenceMax, time, cancellationToken)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellationToken.ThrowIfCancellationRequested();
            var (hasPart, part) = reading.IsCompleted
                ? await reading.ConfigureAwait(false)
                : throw new GrpcCallException(StatusCode.Unavailable, "the member has stopped sending its snapshot");
            var before = file.Position;
            if (!hasPart)
            {
                return before;
            }

            if (before == 0)
            {
                CheckSpace(path, part.Blob.Length + (long)part.RemainingBytes);
            }

            file.Write(part.Blob.Span);
            if (before / FsyncBytes != file.Position / FsyncBytes)
            {
                DurableFiles.Fsync(file);
            }

            if (before / ProgressBytes != file.Position / ProgressBytes)
            {
                progress($"downloaded {file.Position >> 20} MiB of the source's snapshot, {part.RemainingBytes >> 20} MiB remain");
            }
        }
    }

    /// <exception cref="EtcdDataException">The file is incomplete or corrupt.</exception>
    public static EtcdDatabase Open(string path, Action<string> progress)
    {
        SnapshotHash.Verify(
            SnapshotHash.IsPresent(path) ? path : throw new EtcdDataException("it ends without its checksum"),
            bytes => progress($"hashed {bytes >> 20} MiB of the source's snapshot"));
        return EtcdDatabase.Open(path);
    }

    private static void CheckSpace(string path, long bytes)
    {
        var directory = Path.GetDirectoryName(path)!;
        if (Preallocation.FreeBytes(directory) is { } free && free < bytes + SpareBytes)
        {
            throw new StandbyException(
                $"the source's snapshot needs {(bytes + SpareBytes) >> 20} MiB in {directory}, but {free >> 20} MiB are free; free some space, or defragment the source");
        }
    }
}
