using System.Runtime.InteropServices;

namespace ActorEtcd.Host.Tools.Platform;

/// <summary>Asks the kernel directly, because <see cref="Console.WindowHeight"/> leaves the terminal in application keypad mode.</summary>
internal static partial class TerminalSize
{
    private const int Output = 1;
    private const nuint GetWindowSize = 0x5413;

    /// <summary>The height of the terminal on standard output: 0 if it is unknown, null if there is no terminal.</summary>
    public static int? Rows()
    {
        if (!OperatingSystem.IsLinux())
        {
            return Console.IsOutputRedirected ? null : Console.WindowHeight;
        }

        // struct winsize: rows, columns, and both in pixels.
        Span<ushort> size = stackalloc ushort[4];
        return Control(Output, GetWindowSize, size) == 0 ? size[0] : null;
    }

    [LibraryImport("libc", EntryPoint = "ioctl")]
    private static partial int Control(int descriptor, nuint request, Span<ushort> result);
}
