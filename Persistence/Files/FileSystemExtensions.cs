using System.Diagnostics;

namespace ActorEtcd.Persistence.Files;

/// <summary>Common operations built on <see cref="IWalFileSystem"/>.</summary>
internal static class FileSystemExtensions
{
    extension(DurableFiles)
    {
        /// <summary>Replaces the file atomically and durably.</summary>
        /// <returns>The duration of the file's fsync.</returns>
        public static TimeSpan Replace(string path, ReadOnlySpan<byte> content) =>
            DurableFiles.Replace(DiskFileSystem.Instance, Path.GetFullPath(path), content);

        /// <summary>Replaces the file atomically and durably, through the given file system.</summary>
        public static TimeSpan Replace(IWalFileSystem files, string path, ReadOnlySpan<byte> content)
        {
            var temporary = path + DurableFiles.TemporaryExtension;
            TimeSpan flush;
            try
            {
                using var file = files.Create(temporary);
                file.Write(content, 0);
                var started = Stopwatch.GetTimestamp();
                file.FlushAll();
                flush = Stopwatch.GetElapsedTime(started);
            }
            catch (IOException)
            {
                // Frees the space on a full disk, and makes the retry use a file on which no fsync has failed.
                files.Delete(temporary);
                throw;
            }

            files.Rename(temporary, path);
            files.FlushDirectory(Path.GetDirectoryName(path)!);
            return flush;
        }
    }

    public static byte[] ReadAll(this IWalFileSystem files, string path)
    {
        using var file = files.Open(path);
        var bytes = new byte[file.Length];
        return file.Read(bytes, 0) == bytes.Length ? bytes : throw new EndOfStreamException($"{path} was truncated while it was being read");
    }

    /// <summary>The files of a directory, sorted by name; none if the directory does not exist.</summary>
    public static IReadOnlyList<string> ListIfExists(this IWalFileSystem files, string directory) =>
        files.Exists(directory) ? [.. files.List(directory).Order(StringComparer.Ordinal)] : [];

    /// <summary>Deletes the file, if it exists, and fsyncs its directory.</summary>
    public static void DeleteDurably(this IWalFileSystem files, string path)
    {
        if (files.Exists(path))
        {
            files.Delete(path);
            files.FlushDirectory(Path.GetDirectoryName(path)!);
        }
    }
}
