using System.Runtime.InteropServices;
using System.Runtime.Versioning;

namespace ActorEtcd.Host.Tools.Platform;

/// <summary>
/// Keeps a signal from terminating this process, and with it the renewals of a lock, while the lock's command still runs. SIGSEGV and
/// SIGFPE stay with the runtime, which turns them into exceptions. <see cref="ProcessSignals.IgnoreUnused"/> covers the rest.
/// </summary>
[SupportedOSPlatform("linux")]
internal sealed partial class TerminationGuard : IDisposable
{
    /// <summary>ILL, TRAP, ABRT, BUS, STKFLT and SYS.</summary>
    private static readonly int[] Faults = [4, 5, 6, 7, 16, 31];

    private readonly List<PosixSignalRegistration> _registrations = [];
    private int _interruptions;

    /// <param name="beforeExit">Runs when a signal is about to terminate this process.</param>
    public TerminationGuard(Action beforeExit)
    {
        foreach (int signal in Faults)
        {
            // The runtime's crash handler would run first and not return.
            _ = Signal(signal, handler: 0);
            On((PosixSignal)signal, _ => beforeExit());
        }

        On(PosixSignal.SIGHUP, _ => beforeExit());
        On(PosixSignal.SIGQUIT, _ => beforeExit());
        On(PosixSignal.SIGINT, _ => OnInterruption());
        On(PosixSignal.SIGTERM, _ => OnInterruption());

        // The first interruption only cancels CtlConsole.Interrupted.
        void OnInterruption()
        {
            if (Interlocked.Increment(ref _interruptions) > 1)
            {
                beforeExit();
            }
        }
    }

    public void Dispose() => _registrations.ForEach(static registration => registration.Dispose());

    [LibraryImport("libc", EntryPoint = "signal")]
    private static partial nint Signal(int signal, nint handler);

    private void On(PosixSignal signal, Action<PosixSignalContext> handler) => _registrations.Add(PosixSignalRegistration.Create(signal, handler));
}
