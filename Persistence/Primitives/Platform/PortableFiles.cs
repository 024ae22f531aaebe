namespace ActorEtcd.Persistence.Platform;

/// <summary>Renames and deletes files within Windows' <see cref="SharingRules"/>.</summary>
internal static class PortableFiles
{
    /// <summary>The suffix of a deleted file that may still be mapped. Nothing opens such a file again.</summary>
    public const string DeletedExtension = ".deleted";

    private const int AttemptsMax = 100;

    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(50);

    /// <summary>Renames a file or directory atomically. The caller must not have the target open.</summary>
    public static void Rename(string from, string to) => WhenUnused(() =>
    {
        if (OperatingSystem.IsWindows())
        {
            WindowsCalls.Rename(from, to);
        }
        else
        {
            SharingRules.CheckRename(from, to);
            SystemCalls.PosixRename(from, to);
        }
    });

    /// <summary>Deletes a file that is not mapped, if it exists.</summary>
    public static void Delete(string path) => WhenUnused(() => DeleteNow(path));

    /// <summary>Frees the name of a file that may be mapped. If it is, the file stays until a later <see cref="Purge"/>.</summary>
    public static void DeleteMapped(string path)
    {
        if (File.Exists(path))
        {
            var deleted = $"{path}.{Guid.NewGuid():N}{DeletedExtension}";
            Rename(path, deleted);
            BestEffort(() => DeleteNow(deleted));
        }
    }

    /// <summary>Removes the deleted files of a directory that are no longer mapped.</summary>
    public static void Purge(string directory) => BestEffort(() =>
    {
        foreach (var deleted in Directory.GetFiles(directory, "*" + DeletedExtension))
        {
            BestEffort(() => DeleteNow(deleted));
        }
    });

    private static void DeleteNow(string path)
    {
        SharingRules.CheckDelete(path);
        File.Delete(path);
    }

    // Virus scanners, indexers and this process's own readers open files briefly.
    private static void WhenUnused(Action change)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                change();
                return;
            }
            catch (IOException failure) when (attempt < AttemptsMax && DiskErrors.MayBeInUse(failure))
            {
                Thread.Sleep(RetryAfter);
            }
        }
    }

    private static void BestEffort(Action change)
    {
        try
        {
            change();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The next purge tries again.
        }
    }
}
