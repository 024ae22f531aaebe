using ActorEtcd.Host.Backup.Targets;

namespace ActorEtcd.Host.Backup.Format;

/// <summary>Deletes objects for one pass of retention or merging, which goes on with other work if the target refuses.</summary>
internal sealed class Deleter(BackupArchive archive)
{
    /// <summary>Why the target first refused; null if it has not.</summary>
    public string? Refusal { get; private set; }

    /// <param name="names">Oldest first: it stops at a refusal, because younger objects are locked for longer.</param>
    /// <returns>Whether all are gone.</returns>
    public async Task<bool> TryDeleteAsync(IEnumerable<string> names, CancellationToken cancellation)
    {
        try
        {
            // Few at a time, so that the log's uploads find a free connection or thread.
            var options = new ParallelOptions { MaxDegreeOfParallelism = BackupArchive.Parallelism / 2, CancellationToken = cancellation };
            await Parallel.ForEachAsync(names, options, (name, _) => new ValueTask(archive.DeleteAsync(name, cancellation))).ConfigureAwait(false);
            return true;
        }
        catch (DeleteRefusedException refused)
        {
            Refusal ??= refused.Message;
            return false;
        }
    }
}
