using ActorEtcd.Persistence.EtcdData;
using ActorEtcd.Persistence.Files;
using ActorEtcd.Persistence.Platform;

namespace ActorEtcd.Host.Api;

/// <summary>Writes a snapshot so that its path never names an incomplete or damaged file.</summary>
internal static class SavedSnapshot
{
    /// <summary>Gigabytes of dirty pages would stall the fsyncs of a member on the same disk.</summary>
    private const int FsyncBytes = 4 << 20;

    /// <param name="fetch">Passes the blocks to its argument.</param>
    /// <returns>The size of the file.</returns>
    public static async Task<long> SaveAsync(string path, Func<Func<ReadOnlyMemory<byte>, Task>, Task> fetch)
    {
        // Concurrent calls must not rename each other's files.
        var part = $"{path}.{Guid.NewGuid():N}.part";
        var file = OwnerOnly.CreateFile(part);
        var saved = 0L;
        try
        {
            await using (file.ConfigureAwait(false))
            {
                await fetch(WriteAsync).ConfigureAwait(false);
                await FsyncAsync().ConfigureAwait(false);
            }

            await Task.Run(Complete).ConfigureAwait(false);
            return saved;
        }
        catch (EtcdDataException damage)
        {
            throw new EtcdException(EtcdError.Corrupt, $"the snapshot was not saved: {damage.Message}");
        }
        finally
        {
            File.Delete(part);
        }

        async Task WriteAsync(ReadOnlyMemory<byte> block)
        {
            await file.WriteAsync(block).ConfigureAwait(false);
            saved += block.Length;
            await (saved % FsyncBytes < block.Length ? FsyncAsync() : Task.CompletedTask).ConfigureAwait(false);
        }

        Task FsyncAsync() => Task.Run(() => DurableFiles.Fsync(file));

        void Complete()
        {
            if (!SnapshotHash.IsPresent(part))
            {
                throw new EtcdDataException($"it ends after {saved} bytes, without its checksum");
            }

            SnapshotHash.Verify(part);
            DurableFiles.Rename(part, path);
        }
    }
}
