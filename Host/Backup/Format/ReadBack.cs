using ActorEtcd.Host.Backup.Targets;

namespace ActorEtcd.Host.Backup.Format;

/// <summary>Reads an object, and tells a fault of that object from one of the target.</summary>
internal static class ReadBack
{
    private const int Attempts = 3;

    /// <exception cref="BackupBrokenException">The object is lost, or cannot be read although the target responds.</exception>
    public static async Task<T> RunAsync<T>(BackupArchive archive, string name, Func<Task<T>> read, CancellationToken cancellation)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await read().ConfigureAwait(false);
            }
            catch (BackupException failure) when (failure is not (BackupBrokenException or BackupUnreadableException))
            {
                // This throws if the target is unavailable.
                await archive.ExistsAsync(name, cancellation).ConfigureAwait(false);
                if (attempt == Attempts)
                {
                    throw new BackupBrokenException(new BackupProblem(BackupProblemKind.Unreadable, name, $"{name} cannot be read: {failure.Message}"));
                }
            }
        }
    }

    /// <inheritdoc cref="RunAsync"/>
    public static Task<byte[]> ObjectAsync(BackupArchive archive, string name, CancellationToken cancellation) =>
        RunAsync(archive, name, () => archive.ReadAsync(name, cancellation), cancellation);

    /// <inheritdoc cref="RunAsync"/>
    public static Task<RunHeader> HeaderAsync(BackupArchive archive, string name, CancellationToken cancellation) =>
        RunAsync(archive, name, () => archive.ReadAsync(name, ArchiveJson.Default.RunHeader, cancellation), cancellation);

    /// <inheritdoc cref="RunAsync"/>
    public static Task<BaseManifest> ManifestAsync(BackupArchive archive, string directory, string run, CancellationToken cancellation) =>
        RunAsync(archive, ObjectNames.OfRun(directory, run, ObjectNames.BaseSuffix), () => archive.ReadBaseAsync(directory, run, cancellation), cancellation);
}
