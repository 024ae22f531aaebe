using ActorEtcd.Persistence.Platform;
using Microsoft.Win32.SafeHandles;

namespace ActorEtcd.Persistence.Files;

/// <summary>File and directory operations that are durable when they return.</summary>
internal static class DurableFiles
{
    /// <summary>The suffix of a file that is being written. Such files are ignored after a crash.</summary>
    public const string TemporaryExtension = ".tmp";

    /// <summary>The absolute path without a trailing separator.</summary>
    public static string FullPath(string directory) => Path.TrimEndingDirectorySeparator(Path.GetFullPath(directory));

    /// <summary>
    /// Creates the directory and its missing parents with owner-only access, and fsyncs each changed parent. Otherwise a power failure
    /// could lose the directory with all the files in it.
    /// </summary>
    public static void CreateDirectory(string directory)
    {
        var full = FullPath(directory);
        if (Directory.Exists(full))
        {
            return;
        }

        var parent = Path.GetDirectoryName(full);
        if (parent is not null)
        {
            CreateDirectory(parent);
        }

        OwnerOnly.CreateDirectory(full);
        try
        {
            SystemCalls.FlushDirectory(parent ?? full);
        }
        catch (IOException)
        {
            // The next attempt would take an existing directory for a durable one.
            Directory.Delete(full);
            throw;
        }
    }

    /// <summary>
    /// A checked <c>fsync</c>. Never repeat one that threw: the kernel reports a write error once and marks the pages clean, so
    /// the file has to be written again.
    /// </summary>
    public static void Fsync(SafeFileHandle file) => SystemCalls.FlushAll(file);

    /// <summary>Writes the stream's buffer, then calls <see cref="Fsync(SafeFileHandle)"/>.</summary>
    public static void Fsync(FileStream file)
    {
        file.Flush();
        Fsync(file.SafeFileHandle);
    }

    /// <summary>Renames a file, replacing the target, or a directory, and fsyncs the parents. Fails across file systems.</summary>
    public static void Rename(string from, string to)
    {
        SystemCalls.Rename(from, to);
        foreach (var parent in new[] { to, from }.Select(path => Path.GetDirectoryName(FullPath(path))!).Distinct())
        {
            SystemCalls.FlushDirectory(parent);
        }
    }

    /// <summary>Durably deletes the file, if it exists.</summary>
    public static void Delete(string path)
    {
        SystemCalls.Delete(path);
        SystemCalls.FlushDirectory(Path.GetDirectoryName(Path.GetFullPath(path))!);
    }

    /// <summary>Fsyncs a directory.</summary>
    public static void FlushDirectory(string directory) => SystemCalls.FlushDirectory(directory);
}
