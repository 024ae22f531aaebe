using System.Runtime.InteropServices;
using System.Text.RegularExpressions;
using ActorEtcd.Persistence.Platform;

namespace ActorEtcd.Persistence;

/// <summary>Formats file errors with the operating system's wording, as etcd does.</summary>
internal static partial class FileFailure
{
    private const int NoSuchFile = 2;
    private const int NotPermitted = 13;
    private const int NoDirectory = 20;
    private const int IsDirectory = 21;
    private const int NameTooLong = 36;

    // HResult values above this are not errno values.
    private const int ErrnoMax = 4095;

    public static string Of(Exception failure, string path)
        => $"open {path}: {(Os.HasErrno && Directory.Exists(path) ? MessageOf(IsDirectory) : ReasonOf(failure, path))}";

    /// <summary>The reason together with the path from the exception.</summary>
    public static string Of(Exception failure)
    {
        var reason = ReasonOf(failure);
        var message = failure.Message.ReplaceLineEndings(" ");
        return ErrnoOf(failure) is not null && QuotedPath().Match(message) is { Success: true } path
            ? $"{path.Groups[1].Value}: {reason}"
            : message.EndsWith(reason, StringComparison.OrdinalIgnoreCase) ? message : reason;
    }

    /// <summary>The same for a log line. Other exceptions are described by type and message.</summary>
    public static string Described(Exception failure)
        => ErrnoOf(failure) is null ? $"{failure.GetType().Name}: {failure.Message}" : Of(failure);

    /// <summary>The reason alone, such as "permission denied".</summary>
    public static string ReasonOf(Exception failure)
        => ErrnoOf(failure) is { } errno ? MessageOf(errno) : failure.Message.ReplaceLineEndings(" ");

    /// <summary>The reason for a path whose parent may be a file, which the runtime misreports as "not found".</summary>
    public static string ReasonOf(Exception failure, string path)
    {
        var above = Path.GetDirectoryName(Path.GetFullPath(path));
        while (above is not null && !Path.Exists(above))
        {
            above = Path.GetDirectoryName(above);
        }

        return Os.HasErrno && File.Exists(above) ? MessageOf(NoDirectory) : ReasonOf(failure);
    }

    private static string MessageOf(int errno)
    {
        var words = Marshal.GetPInvokeErrorMessage(errno);
        return char.ToLowerInvariant(words[0]) + words[1..];
    }

    private static int? ErrnoOf(Exception failure) => failure switch
    {
        _ when !Os.HasErrno => null,
        FileNotFoundException or DirectoryNotFoundException => NoSuchFile,
        PathTooLongException => NameTooLong,
        UnauthorizedAccessException => failure.InnerException is { } inner && ErrnoOf(inner) is { } errno ? errno : NotPermitted,
        IOException { HResult: > 0 and <= ErrnoMax } => failure.HResult,
        _ => null,
    };

    // The runtime does not escape an apostrophe in a path, so the last one before the next path or the end closes it.
    [GeneratedRegex("'(/.*?)'[^']*(?:$| '/)")]
    private static partial Regex QuotedPath();
}
