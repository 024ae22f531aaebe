using System.Runtime.InteropServices;
using System.Text;
using ActorEtcd.Host.Cli.Output;
using ActorEtcd.Host.Cli.Platform;

namespace ActorEtcd.Host.Cli.Ctl;

/// <summary>Connects etcdctl to the real process: its invocation name, standard streams and signals.</summary>
internal static class CtlProcess
{
    // Keeps the signal registrations from being garbage-collected.
    private static readonly List<PosixSignalRegistration> Registrations = [];

    /// <summary>Runs etcdctl with the last arguments of the process.</summary>
    public static async Task<int> RunAsync(string[] arguments, string programName)
    {
        ProcessSignals.IgnoreUnused();
        var environment = RawCommandLine.Variables();
        int caught = 0;
        int exitCode = await CtlTool.RunAsync(RawCommandLine.Restore(arguments), new CtlConsole
        {
            In = Console.OpenStandardInput(),
            Out = new CtlWriter(StandardOutput.Open()),
            Error = new CtlWriter(StandardOutput.OpenError()),
            Environment = environment,
            ProgramName = programName,
            IsProcess = true,
            ErrorIsTerminal = static () => !Console.IsErrorRedirected,
            TerminalRows = TerminalSize.Rows,

            // etcd's v2 commands catch only SIGINT.
            Interruption = () => Catch(
                environment.GetValueOrDefault(CtlTool.ApiVariable) == "2" ? [PosixSignal.SIGINT] : [PosixSignal.SIGINT, PosixSignal.SIGTERM],
                signal => caught = signal == PosixSignal.SIGINT ? ProcessSignals.Interrupt : ProcessSignals.Terminate),
            ReadHidden = Console.IsInputRedirected ? null : ReadHidden,
        }).ConfigureAwait(false);

        // The command caught the signal only to clean up.
        if (exitCode == CtlTool.InterruptedExit && caught != 0)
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
        while (Console.ReadKey(intercept: true) is var key && key.Key != ConsoleKey.Enter)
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
