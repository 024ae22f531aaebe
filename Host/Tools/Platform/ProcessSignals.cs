using System.Runtime.InteropServices;

namespace ActorEtcd.Host.Tools.Platform;

/// <summary>The signal dispositions of a command-line tool, where .NET's differ from those of a Go program.</summary>
internal static partial class ProcessSignals
{
    public const int Interrupt = 2;
    public const int BrokenPipe = 13;
    public const int Terminate = 15;

    /// <summary>A shell reports death by a signal as this number plus the signal's.</summary>
    public const int ExitBase = 128;

    private const int ChildExited = 17;
    private const nint Default = 0;
    private const nint Ignore = 1;

    private static PosixSignalRegistration? ChildRegistration { get; set; }

    /// <summary>
    /// Ignores USR1, USR2, ALRM, XCPU, XFSZ, VTALRM, PROF, IO, PWR and the real-time signals but the runtime's own, as etcd's etcdctl does.
    /// Otherwise they would end the renewals of a lock while its command runs.
    /// </summary>
    public static void IgnoreUnused()
    {
        if (!OperatingSystem.IsLinux())
        {
            return;
        }

        foreach (int signal in (int[])[10, 12, 14, 24, 25, 26, 27, 29, 30])
        {
            _ = Signal(signal, Ignore);
        }

        for (int signal = 35; signal <= 64; signal++)
        {
            _ = Signal(signal, Ignore);
        }
    }

    /// <summary>
    /// Leaves the reaping of children to the caller. As process 1, or if SIGCHLD was inherited as ignored, the runtime's handler would
    /// reap them and discard their exit status. The runtime installs that handler only once.
    /// </summary>
    public static void TakeOverReaping()
    {
        if (OperatingSystem.IsLinux())
        {
            ChildRegistration ??= PosixSignalRegistration.Create(PosixSignal.SIGCHLD, static _ => { });
            _ = Signal(ChildExited, Default);
        }
    }

    /// <summary>Ends the process by the signal, so that the parent sees the cause: a shell ends a loop only then. Does not return.</summary>
    public static void DieBy(int signal)
    {
        if (!OperatingSystem.IsWindows())
        {
            _ = Signal(signal, Default);
            _ = Raise(signal);
        }

        // Process 1 survives signals that have the default action.
        Environment.Exit(ExitBase + signal);
    }

    /// <summary>The name of a signal in Go's messages, such as "killed".</summary>
    public static string Describe(int signal) => Marshal.PtrToStringUTF8(StrSignal(signal)) is [var first, .. var rest]
        ? char.ToLowerInvariant(first) + rest
        : $"signal {signal}";

    [LibraryImport("libc", EntryPoint = "signal")]
    private static partial nint Signal(int signal, nint handler);

    [LibraryImport("libc", EntryPoint = "raise")]
    private static partial int Raise(int signal);

    [LibraryImport("libc", EntryPoint = "strsignal")]
    private static partial nint StrSignal(int signal);
}
