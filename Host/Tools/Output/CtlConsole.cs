using System.Diagnostics;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Text;
using ActorEtcd.Host.Tools.Platform;

namespace ActorEtcd.Host.Tools.Output;

/// <summary>Abstracts a command's standard streams, environment and terminal, so that specs can run commands in-process.</summary>
internal sealed class CtlConsole
{
    private LineInput? _lines;
    private CancellationToken? _interrupted;

    public required Stream In { get; init; }

    public required CtlWriter Out { get; init; }

    public required CtlWriter Error { get; init; }

    public required IReadOnlyDictionary<string, string> Environment { get; init; }

    /// <summary>The program's invocation name, for help and completion.</summary>
    public string ProgramName { get; init; } = "etcdctl";

    /// <summary>Returns whether standard input is a terminal.</summary>
    public Func<bool> InputIsTerminal { get; init; } = static () => false;

    /// <summary>Returns whether standard error is a terminal.</summary>
    public Func<bool> ErrorIsTerminal { get; init; } = static () => false;

    /// <summary>Returns the height of the terminal on standard output: 0 if it is unknown, null if there is no terminal.</summary>
    public Func<int?> TerminalRows { get; init; } = static () => null;

    /// <summary>
    /// Whether this is the real process console. If so, child processes inherit its streams; otherwise their output is copied.
    /// </summary>
    public bool IsProcess { get; init; }

    /// <summary>The duration of <c>check perf</c>.</summary>
    public TimeSpan CheckDuration { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>Creates a token that SIGINT or SIGTERM cancels, for commands that shut down gracefully.</summary>
    public Func<CancellationToken> Interruption { get; init; } = static () => CancellationToken.None;

    public CancellationToken Interrupted => _interrupted ??= Interruption();

    /// <summary>
    /// Ends a command that has nothing to clean up. In a real process the signal itself does that, even while the command is blocked on
    /// a pipe or waits for a child.
    /// </summary>
    public CancellationToken Terminated => IsProcess ? CancellationToken.None : Interrupted;

    /// <summary>Reads a line from the terminal without echo. If null, passwords are read from standard input.</summary>
    public Func<string>? ReadHidden { get; init; }

    /// <summary>Standard input by lines. Not to be mixed with <see cref="In"/>.</summary>
    public LineInput Lines => _lines ??= new LineInput(In);

    /// <summary>Asks on standard error. The end of the input means no.</summary>
    public async Task<bool> ConfirmAsync(string question) => await AskAsync($"{question} [yes/no]") is "YES" or "Y";

    /// <returns>The answer in upper case; null at the end of the input.</returns>
    public async Task<string?> AskAsync(string question)
    {
        Out.Flush();
        Error.Write($"{question} ");
        Error.Flush();
        var answer = await Task.Run(Lines.ReadLine).WaitAsync(Interrupted);
        if (answer is null)
        {
            Error.Write("\n");
        }

        return answer?.Trim().ToUpperInvariant();
    }

    /// <summary>Prompts for a password.</summary>
    /// <exception cref="EndOfStreamException">Standard input is at end of file.</exception>
    public string AskPassword(string prompt)
    {
        Out.Write(prompt);
        Out.Flush();
        string password = ReadHidden?.Invoke() ?? ReadPasswordLine() ?? throw new EndOfStreamException("EOF");
        Out.Write("\n");
        return password;
    }

    /// <summary>Reads a password from standard input; null at end of file.</summary>
    /// <exception cref="CtlException">The password is not UTF-8.</exception>
    public string? ReadPasswordLine()
    {
        string? line = Lines.ReadLine();
        return line is null || LosslessUtf8.IsText(line) ? line : throw CtlException.BadArguments("the password must be valid UTF-8");
    }

    public string? Variable(string name) => Environment.GetValueOrDefault(name);

    /// <summary>Runs a program from the PATH, sending its output to this console.</summary>
    /// <param name="command">The program and its arguments.</param>
    /// <param name="variables">Set in addition to the inherited environment.</param>
    /// <param name="supervise">Runs beside the program, and may stop it.</param>
    /// <exception cref="System.ComponentModel.Win32Exception">The program did not start.</exception>
    public async Task<ChildExit> ExecuteAsync(
        IReadOnlyList<string> command, IEnumerable<KeyValuePair<string, string>> variables, Func<ChildProcess, Task>? supervise = null)
    {
        Out.Flush();
        string program = ProgramPath.Find(command[0], Variable("PATH") ?? System.Environment.GetEnvironmentVariable("PATH"));
        var environment = new Dictionary<string, string>(Environment, StringComparer.Ordinal);
        foreach (var (name, value) in variables)
        {
            environment[name] = value;
        }

        var child = IsProcess && PosixSpawn.IsSupported
            ? PosixSpawn.Start(program, command, environment)
            : StartPortably(program, command.Skip(1), environment);
        await (supervise?.Invoke(child) ?? Task.CompletedTask);
        return await child.Exited;
    }

    private ChildProcess StartPortably(string program, IEnumerable<string> arguments, Dictionary<string, string> environment)
    {
        // .NET would resolve a relative path against its own directory first.
        var start = new ProcessStartInfo(Path.GetFullPath(program), arguments)
        {
            RedirectStandardOutput = !IsProcess,
            RedirectStandardError = !IsProcess,
        };
        foreach (var (name, value) in environment)
        {
            start.Environment[name] = value;
        }

        var process = Process.Start(start) ?? throw new InvalidOperationException($"{program} did not start");
        return new ChildProcess(process.Id, WaitAsync(process));
    }

    private async Task<ChildExit> WaitAsync(Process started)
    {
        using var process = started;
        if (!IsProcess)
        {
            // An in-process console has no process group to signal, so kill the child explicitly.
            await using var kill = Interrupted.Register(() => process.Kill(entireProcessTree: true));
            await Task.WhenAll(CopyAsync(process.StandardOutput.BaseStream, Out), CopyAsync(process.StandardError.BaseStream, Error));
        }

        await process.WaitForExitAsync();
        return new ChildExit(process.ExitCode);
    }

    private static async Task CopyAsync(Stream from, CtlWriter to)
    {
        var buffer = new byte[4096];
        while (await from.ReadAsync(buffer) is > 0 and var count)
        {
            to.Write(buffer.AsSpan(0, count));
            to.Flush();
        }
    }
}
