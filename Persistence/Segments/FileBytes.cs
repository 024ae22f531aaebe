using ActorEtcd.Persistence.Files;
using Microsoft.Win32.SafeHandles;

namespace ActorEtcd.Persistence.Segments;

/// <summary>Reading files in full.</summary>
internal static class FileBytes
{
    private const int PageBytes = 4096;

    /// <summary>Reads the file page by page, with zeros for unreadable or missing pages.</summary>
    /// <param name="endOfUnreadable">Where the last unreadable page ends, or 0 if there is none.</param>
    public static byte[] ReadWhatIsThere(
        string path, int length, out int endOfUnreadable, PinnedDirectories? files = null)
    {
        files ??= PinnedDirectories.None;
        endOfUnreadable = 0;
        var bytes = new byte[length];
        try
        {
            using var file = files.OpenToRead(path);
            for (var position = 0; position < length; position += PageBytes)
            {
                var page = bytes.AsSpan(position, Math.Min(PageBytes, length - position));
                if (!TryReadPage(files, file, page, position))
                {
                    endOfUnreadable = position + page.Length;
                }
            }
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            // The file is missing, so all bytes are zeros.
            endOfUnreadable = length;
        }

        return bytes;
    }

    private static bool TryReadPage(PinnedDirectories files, SafeFileHandle file, Span<byte> page, long position)
    {
        try
        {
            return files.Read(file, page, position) == page.Length;
        }
        catch (IOException)
        {
            page.Clear();
            return false;
        }
    }

    /// <summary>Fills the target from the start of the file; throws <see cref="EndOfStreamException"/>.</summary>
    public static void ReadExactly(SafeFileHandle file, Span<byte> target, PinnedDirectories? files = null)
    {
        files ??= PinnedDirectories.None;
        var position = 0;
        while (position < target.Length)
        {
            var count = files.Read(file, target[position..], position);
            if (count == 0)
            {
                throw new EndOfStreamException($"the file ends at {position} of {target.Length} bytes");
            }

            position += count;
        }
    }
}
