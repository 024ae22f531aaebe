using System.Runtime.InteropServices;

namespace ActorEtcd.Host.Tools.Platform;

/// <summary>
/// Makes <c>kill -INT</c> stop a background server, as it does with etcd. Shell scripts start background jobs with SIGINT ignored, and
/// .NET keeps it ignored even when a handler is registered.
/// </summary>
internal static partial class IgnoredInterrupt
{
    private const int Interrupt = 2;

    /// <summary>Resets SIGINT to its default disposition. Must run before any signal handler is registered.</summary>
    public static void Restore()
    {
        if (OperatingSystem.IsLinux())
        {
            _ = Signal(Interrupt, handler: 0);
        }
    }

    [LibraryImport("libc", EntryPoint = "signal")]
    private static partial nint Signal(int signal, nint handler);
}
