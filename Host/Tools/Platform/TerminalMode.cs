using System.Runtime.InteropServices;

namespace ActorEtcd.Host.Tools.Platform;

/// <summary>The mode of the terminal on standard input.</summary>
internal static partial class TerminalMode
{
    /// <summary>More than any C library's <c>struct termios</c>.</summary>
    private const int ModeBytes = 256;

    /// <summary>The mode without echo that .NET sets for its first read, and never sets again.</summary>
    private static byte[]? ReadingMode { get; set; }

    /// <summary>Restores the mode after a read. .NET leaves echo off until it exits normally, too late for a child process or a fatal signal.</summary>
    public static string RestoreAfter(Func<string> read)
    {
        var mode = new byte[ModeBytes];
        bool isSaved = OperatingSystem.IsLinux() && GetMode(descriptor: 0, mode) == 0;
        if (isSaved && ReadingMode is { } reading)
        {
            _ = SetMode(descriptor: 0, when: 0, reading);
        }

        string text = read();
        if (isSaved)
        {
            var used = new byte[ModeBytes];
            ReadingMode = GetMode(descriptor: 0, used) == 0 ? used : null;
            _ = SetMode(descriptor: 0, when: 0, mode);
        }

        return text;
    }

    [LibraryImport("libc", EntryPoint = "tcgetattr")]
    private static partial int GetMode(int descriptor, Span<byte> mode);

    [LibraryImport("libc", EntryPoint = "tcsetattr")]
    private static partial int SetMode(int descriptor, int when, ReadOnlySpan<byte> mode);
}
