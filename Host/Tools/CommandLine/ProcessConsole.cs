using System.Runtime.InteropServices;
using System.Text;
using ActorEtcd.Host.Tools.Output;
using ActorEtcd.Host.Tools.Platform;

namespace ActorEtcd.Host.Tools.CommandLine;

/// <summary>Connects a command to the real process: its standard streams, environment and signals.</summary>
internal static class ProcessConsole
{
    /// <summary>The exit code of a command that caught a signal only to clean up. The process then ends by that signal.</summary>
    public const int InterruptedExit = 130;

    // Keeps the signal registrations from being garbage-collected.
    private static readonly List<PosixSignalRegistration> Registrations = [];

    /// <param name="catchesTerminate">Whether SIGTERM interrupts the command as SIGINT does.</param>
    public static async Task<int> RunAsync(string programName, Func<CtlConsole, Task<int>> run, bool catchesTerminate = true)
    {
        ProcessSignals.IgnoreUnused();
        int caught = 0;
        int exitCode = await run(new CtlConsole
        {
            In = StandardInput.Open(),
            Out = new CtlWriter(StandardOutput.Open(), isTerminal: !Console.IsOutputRedirected),
            Error = new CtlWriter(StandardOutput.OpenError(), isTerminal: !Console.IsErrorRedirected),
            Environment = RawCommandLine.Variables(),
            ProgramName = programName,
            IsProcess = true,
            InputIsTerminal = static () => !Console.IsInputRedirected,
            ErrorIsTerminal = static () => !Console.IsErrorRedirected,
            TerminalRows = TerminalSize.Rows,
            Interruption = () => Catch(
                catchesTerminate ? [PosixSignal.SIGINT, PosixSignal.SIGTERM] : [PosixSignal.SIGINT],
                signal => caught = signal == PosixSignal.SIGINT ? ProcessSignals.Interrupt : ProcessSignals.Terminate),
            ReadHidden = Console.IsInputRedirected ? null : ReadHidden,
        }).ConfigureAwait(false);
        if (exitCode == InterruptedExit && caught != 0)
        {
            ProcessSignals.DieBy(caught);
        }

        return exitCode;
    }

    private static CancellationToken Catch(PosixSignal[] signals, Action<PosixSignal> caught)
    {
        var source = new CancellationTokenSource();
        foreach (var signal in signals)
        {
            // A second signal terminates the process immediately.
            Registrations.Add(PosixSignalRegistration.Create(signal, context =>
            {
                context.Cancel = !source.IsCancellationRequested;
                caught(signal);
                source.Cancel();
            }));
        }

        return source.Token;
    }

    private static string ReadHidden() => TerminalMode.RestoreAfter(ReadKeys);

    private static string ReadKeys()
    {
        var password = new StringBuilder();
        while (StandardInput.ReadKey() is var key && key.Key != ConsoleKey.Enter)
        {
            if (key.Key == ConsoleKey.Backspace)
            {
                password.Length = Math.Max(0, password.Length - 1);
            }
            else
            {
                password.Append(key.KeyChar);
            }
        }

        return password.ToString();
    }
}
