using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Config;
using ActorEtcd.Host.Tools.CommandLine;
using ActorEtcd.Host.Tools.Ctl.V2;
using ActorEtcd.Host.Tools.Output;

namespace ActorEtcd.Host.Tools.Ctl;

/// <summary>The entry point of <c>actor-etcd ctl</c>, also used when the program is invoked as <c>etcdctl</c>.</summary>
internal static class CtlTool
{
    public const string ApiVariable = "ETCDCTL_API";
    public const int InterruptedExit = 130;

    /// <summary>Runs a command line. Any failure is printed and mapped to an exit code.</summary>
    public static async Task<int> RunAsync(IReadOnlyList<string> arguments, CtlConsole console)
    {
        int exitCode;
        try
        {
            exitCode = await RunApiAsync(arguments, console).ConfigureAwait(false);
            console.Out.Flush();
        }
        catch (Exception failure)
        {
            exitCode = ReportFailure(console, failure);
        }

        console.Error.Flush();
        return exitCode;
    }

    private static Task<int> RunApiAsync(IReadOnlyList<string> arguments, CtlConsole console)
    {
        string version = console.Variable(ApiVariable) ?? "";
        switch (version)
        {
            case "" or "3":
                return RunV3Async(arguments, console);
            case "2":
                return V2Tool.RunAsync(arguments, console);
            default:
                console.Error.WriteLine($"unsupported API version {version}");
                return Task.FromResult(CtlExit.Error);
        }
    }

    private static int ReportFailure(CtlConsole console, Exception failure)
    {
        TryFlush(console);
        switch (failure)
        {
            case OperationCanceledException:
                return InterruptedExit;
            case CtlException { Message.Length: 0 } reported:
                return reported.ExitCode;
            case CtlException rejection:
                console.Error.WriteLine($"Error: {rejection.Describe(console.ErrorIsTerminal())}");
                return rejection.ExitCode;
            case ClientRpcException or ConfigException:
                console.Error.WriteLine($"Error: {failure.Message}");
                return CtlExit.Error;
            default:
                console.Error.WriteLine($"Error: {failure.GetType().Name}: {failure.Message}");
                return CtlExit.Error;
        }
    }

    private static void TryFlush(CtlConsole console)
    {
        try
        {
            console.Out.Flush();
        }
        catch (IOException)
        {
            // The caller reports the first failure, which may be this one.
        }
    }

    private static bool IsOnlyInV2(string word, CtlCommand root)
        => root.Child(word) is null && V2Commands.All().Any(command => command.Name == word);

    private static async Task<int> RunV3Async(IReadOnlyList<string> given, CtlConsole console)
    {
        var (path, arguments) = CtlCommandLine.Find(CtlCommands.Root(console.ProgramName), given);
        var command = path[^1];
        CtlFlag[] flags =
        [
            .. command.Flags, .. path.SelectMany(static part => part.Inherited), .. CtlFlags.Globals, CtlHelp.HelpFlag,
        ];
        var values = new CtlFlagValues(flags);
        List<string> positional = [];
        try
        {
            CtlCommandLine.TakeEnvironment(values, flags, console);
            if (!command.IsRaw)
            {
                positional = values.Parse(arguments);
            }

            CtlCommandLine.CheckKnown(path, positional, console.ProgramName);
        }
        catch (CtlException rejection)
        {
            console.Error.WriteLine($"Error: {rejection.Message}");
            if (path.Length > 1)
            {
                console.Out.Write(CtlHelp.Of(path, console.ProgramName, CtlVersion.Parse(CtlVersion.Default)));
            }
            else
            {
                console.Error.WriteLine($"Run '{console.ProgramName} --help' for usage.");
                if (arguments.Find(word => IsOnlyInV2(word, path[0])) is { } name)
                {
                    console.Error.WriteLine($"\"{name}\" is a command of the v2 API: run it with {ApiVariable}=2.");
                }
            }

            return rejection.ExitCode;
        }

        CtlCommandLine.CheckEnvironment(values, flags, console);
        var version = CtlVersion.Parse(values.Text("compat-version"));
        if (values.Switch("help") || command.Run == null)
        {
            console.Out.Write(CtlHelp.Of(path, console.ProgramName, version));
            return CtlExit.Success;
        }

        TextArguments.Check(path.Length > 1 ? path[1].Name : "", positional);
        var context = new CtlContext
        {
            Console = console,
            Flags = values,
            Arguments = positional,
            RawArguments = arguments,
            Version = version,
        };
        await command.Run(context).ConfigureAwait(false);
        return CtlExit.Success;
    }
}
