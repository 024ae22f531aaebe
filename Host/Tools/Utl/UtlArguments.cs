using ActorEtcd.Host.Client.Text;
using ActorEtcd.Host.Config;
using ActorEtcd.Host.Tools.CommandLine;
using ActorEtcd.Host.Tools.Output;

namespace ActorEtcd.Host.Tools.Utl;

/// <summary>A command line after the name of its command: flags and positional arguments, in any order.</summary>
internal sealed class UtlArguments
{
    private const string WriteOutShort = "-w";

    private static readonly FlagDialect Dialect = FlagParser.ToolDialect with { IsInterspersed = true, HasTerminator = true, Expand = Spelled };

    private readonly List<(string Flag, string Value)> _given = [];

    private UtlArguments(FlagValues flags, IReadOnlyList<string> positional)
    {
        Flags = flags;
        Positional = positional;
    }

    public FlagValues Flags { get; }

    public IReadOnlyList<string> Positional { get; }

    /// <summary>The name under which the tool was invoked.</summary>
    public required string Program { get; init; }

    /// <summary>Replaces the process's console for the backup commands, so that specs can run them in-process.</summary>
    public CtlConsole? Console { get; init; }

    /// <summary>The value of a flag, or null when it was not given or is empty.</summary>
    public string? Given(string flag) => Flags.Text(flag) is { Length: > 0 } text ? text : null;

    /// <exception cref="ConfigException">A flag is unknown or lacks its value.</exception>
    public static UtlArguments Parse(IReadOnlyList<FlagDefinition> definitions, IReadOnlyList<string> arguments, string program, CtlConsole? console)
    {
        var values = FlagParser.ParseTool(Dialect, definitions, arguments, out var positional);
        var parsed = new UtlArguments(values, positional) { Program = program, Console = console };
        Dialect.Parse(definitions, arguments, (flag, _, value) => parsed._given.Add((flag.Name, value)));
        return parsed;
    }

    /// <summary>The values of a repeated flag. Unlike those of a list, they may contain commas.</summary>
    public IEnumerable<string> Each(string flag)
        => _given.Where(one => one.Flag == flag).Select(static one => one.Value);

    /// <summary>Runs a command that cleans up when it is interrupted.</summary>
    public Task<int> OnConsoleAsync(Func<CtlConsole, Task<int>> run)
    {
        return Console is { } given ? RunAsync(given) : ProcessConsole.RunAsync(Program, RunAsync);

        async Task<int> RunAsync(CtlConsole console)
        {
            try
            {
                return await run(console);
            }
            catch (OperationCanceledException) when (console.Interrupted.IsCancellationRequested)
            {
                return ProcessConsole.InterruptedExit;
            }
            finally
            {
                console.Out.Flush();
                console.Error.Flush();
            }
        }
    }

    // -w json, -w=json and -wjson are --write-out.
    private static string Spelled(string argument)
    {
        if (!argument.StartsWith(WriteOutShort, StringComparison.Ordinal))
        {
            return argument == "-h" ? "--help" : argument;
        }

        var value = argument[WriteOutShort.Length..].TrimStart('=');
        return value.Length == 0 ? "--write-out" : "--write-out=" + value;
    }
}
