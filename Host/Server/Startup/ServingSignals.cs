using System.Runtime.InteropServices;
using ActorEtcd.Persistence.Platform;

namespace ActorEtcd.Host.Server.Startup;

/// <summary>
/// Signal handling for servers. SIGTERM and SIGINT request an exit, and so does SIGHUP if the process was started from a terminal.
/// Otherwise SIGHUP is ignored like SIGUSR1, since log rotation scripts send them.
/// </summary>
internal sealed class ServingSignals : IDisposable
{
    private readonly List<PosixSignalRegistration> _registrations = [];

    /// <param name="end">Called for each signal that requests an exit, instead of the default action.</param>
    public ServingSignals(Action<PosixSignal> end)
    {
        var isAtTerminal = !Console.IsInputRedirected;
        On(PosixSignal.SIGTERM, end);
        On(PosixSignal.SIGINT, end);
        On(PosixSignal.SIGHUP, isAtTerminal ? end : static _ => { });
        foreach (var signal in Os.UnusedSignals)
        {
            On((PosixSignal)signal, static _ => { });
        }
    }

    public void Dispose() => _registrations.ForEach(static registration => registration.Dispose());

    private void On(PosixSignal signal, Action<PosixSignal> act) => _registrations.Add(PosixSignalRegistration.Create(signal, context =>
    {
        context.Cancel = true;
        act(context.Signal);
    }));
}
