using System.Globalization;
using ActorEtcd.Persistence.Segments;

namespace ActorEtcd.Host.Server;

/// <summary>
/// The pages of the program and its libraries. Of those that only the start has needed none stays mapped: what is used again comes back
/// from the system's cache at the first touch.
/// </summary>
internal static class ProgramPages
{
    private const string Mappings = "/proc/self/smaps";

    /// <summary>For the other members to connect, and the first clients.</summary>
    private static readonly TimeSpan Settling = TimeSpan.FromMilliseconds(400);

    /// <summary>Gives back what was never written to.</summary>
    /// <param name="ready">Takes as long as the replay of the log and the election do.</param>
    public static async Task ReleaseAfterAsync(Task ready)
    {
        if (!OperatingSystem.IsLinux())
        {
            return;
        }

        await ready;
        await Task.Delay(Settling);
        try
        {
            foreach (var (start, length) in UnwrittenIn(File.ReadLines(Mappings)))
            {
                MemoryMap.ReleasePages(start, length);
            }
        }
        catch (Exception closed) when (closed is IOException or UnauthorizedAccessException)
        {
            // Nobody may look: then all stays as it is.
        }
    }

    /// <summary>
    /// Files that are mapped to be read or run, and of which no page is the process's own. A page that is would come back as it
    /// was in the file, without what the loader has written to it.
    /// </summary>
    internal static IReadOnlyList<(nint Start, nint Length)> UnwrittenIn(IEnumerable<string> lines)
    {
        var found = new List<(nint Start, nint Length)>();
        (nint Start, nint Length)? mapping = null;
        foreach (var line in lines)
        {
            var fields = line.Split(' ', StringSplitOptions.RemoveEmptyEntries);
            if (fields.Length >= 5 && fields[0].Split('-') is [var from, var to] && TryRead(from, out var start) && TryRead(to, out var end))
            {
                var isProgram = fields[1] is "r--p" or "r-xp" && fields.Length > 5 && fields[5].StartsWith('/');
                mapping = isProgram ? (start, end - start) : null;
            }
            else if (fields is ["Anonymous:", "0", ..] && mapping is { } unwritten)
            {
                found.Add(unwritten);
                mapping = null;
            }
        }

        return found;
    }

    private static bool TryRead(string text, out nint address) => nint.TryParse(text, NumberStyles.HexNumber, CultureInfo.InvariantCulture, out address);
}
