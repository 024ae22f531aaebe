using ActorEtcd.Host.Backup.Format;
using ActorEtcd.Host.Backup.Reading;

namespace ActorEtcd.Host.Backup.Writing;

/// <summary>Finds a key file that was forgotten or changed, before anything is uploaded with it.</summary>
internal static class KeyCheck
{
    /// <summary>One header decides, but the newest may be unreadable.</summary>
    private const int NewestRuns = 4;

    /// <exception cref="BackupKeyException">
    /// The cluster's archive has another encryption, or the cluster would begin a plain one beside an encrypted one.
    /// </exception>
    public static async Task RunAsync(BackupArchive archive, ulong clusterId, CancellationToken cancellation)
    {
        var directories = await archive.ListDirectoriesAsync(cancellation).ConfigureAwait(false);
        var own = Array.FindAll(directories, directory => directory.StartsWith(ObjectNames.DirectoryPrefix(clusterId), StringComparison.Ordinal));

        // A restored cluster has a new id, and the data of another directory.
        foreach (var directory in own.Length > 0 || archive.IsEncrypted ? own : directories)
        {
            try
            {
                await RunTree.ReadAsync(archive, directory, NewestRuns, cancellation).ConfigureAwait(false);
            }
            catch (BackupUnreadableException newer) when (newer is not BackupKeyException)
            {
                // The uploader reports a newer format where it matters.
            }
        }
    }
}
