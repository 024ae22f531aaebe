namespace ActorEtcd.Persistence.Platform;

/// <summary>
/// Makes the portable path on Linux fail where Windows may, so that tests on Linux find such operations. The rules are those for
/// files opened with <see cref="FileShare.Delete"/>, and cover this process only.
/// </summary>
internal static class SharingRules
{
    /// <summary>An open or mapped file can be renamed, but not replaced. A directory that holds one cannot be renamed.</summary>
    public static void CheckRename(string from, string to)
    {
        if (OperatingSystem.IsLinux() && (File.Exists(to) || Directory.Exists(from)))
        {
            var (target, inside) = (Path.GetFullPath(to), Path.GetFullPath(from) + '/');
            Refuse(OpenFiles().Concat(MappedFiles()).FirstOrDefault(used => used == target || used.StartsWith(inside, StringComparison.Ordinal)));
        }
    }

    /// <summary>A mapped file cannot be deleted.</summary>
    public static void CheckDelete(string path)
    {
        if (OperatingSystem.IsLinux() && MappedFiles().Contains(Path.GetFullPath(path)))
        {
            Refuse(path);
        }
    }

    private static void Refuse(string? path)
    {
        if (path is not null)
        {
            throw new IOException($"{path} is open or mapped, so Windows would refuse this operation", DiskErrors.WindowsSharingViolation);
        }
    }

    private static IEnumerable<string> OpenFiles() => Directory.GetFileSystemEntries("/proc/self/fd").Select(TargetOf).OfType<string>();

    private static string? TargetOf(string descriptor)
    {
        try
        {
            return new FileInfo(descriptor).LinkTarget;
        }
        catch (IOException)
        {
            // It has been closed.
            return null;
        }
    }

    private static IEnumerable<string> MappedFiles() =>
        from line in File.ReadLines("/proc/self/maps")
        let start = line.IndexOf('/', StringComparison.Ordinal)
        where start >= 0
        select line[start..];
}
