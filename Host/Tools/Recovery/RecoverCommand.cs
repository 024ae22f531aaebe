using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Tls.Platform;
using ActorEtcd.Host.Tools.CommandLine;
using ActorEtcd.Host.Tools.Output;
using ActorEtcd.Host.Tools.Platform;
using ActorEtcd.Host.Tools.Recovery.Installing;
using ActorEtcd.Host.Tools.Restore;
using ActorEtcd.Host.Tools.Utl;

namespace ActorEtcd.Host.Tools.Recovery;

/// <summary><c>actor-etcd recover</c>, and its commands for the hosts.</summary>
internal static class RecoverCommand
{
    private const string Program = "actor-etcd";

    private static readonly UtlCommand Recover = new(
        "recover",
        "--from SOURCE [--from SOURCE ...] [--out DIR | --data-dir DIR] [flags]",
        "Finds the right data after a disaster, and builds a new cluster from it. It changes no source.",
        RecoverFlags.Recover,
        static arguments => OnConsoleAsync(
            arguments, (console, progress) => new RecoveryRun(arguments, console, progress).RunAsync()));

    private static readonly UtlCommand Install = new(
        "recover install",
        "[flags] < NAME.bundle",
        "Installs a stopped member from a file of 'recover --out', and keeps what that replaces.",
        RecoverFlags.Install,
        static arguments => OnConsoleAsync(
            arguments, (console, progress) => InstallAsync(arguments, console, progress, onlyChecks: false)));

    private static readonly UtlCommand Check = new(
        "recover check",
        "[flags] < NAME.bundle",
        "Fails if 'recover install' would refuse this host. It replaces nothing.",
        RecoverFlags.Install,
        static arguments => OnConsoleAsync(
            arguments, (console, progress) => InstallAsync(arguments, console, progress, onlyChecks: true)));

    /// <summary>The commands as completion sees them.</summary>
    public static CtlCommand Tree() => Recover.Node() with { Children = [Check.Node(), Install.Node()] };

    /// <summary>Runs with the arguments after "recover".</summary>
    /// <param name="console">Replaces the process's console.</param>
    public static Task<int> RunAsync(string[] arguments, CtlConsole? console = null) => UtlTool.ReportErrorsAsync(
        console,
        () => arguments is [("check" or "install") and var verb, .. var rest]
            ? UtlTool.RunAsync(Program, verb == "check" ? Check : Install, rest, console)
            : UtlTool.RunAsync(Program, Recover, arguments is [] ? ["--help"] : arguments, console));

    private static Task InstallAsync(
        UtlArguments arguments, CtlConsole console, RestoreProgress progress, bool onlyChecks)
    {
        if (arguments.Positional.Count > 0 || (console.IsProcess && !Console.IsInputRedirected))
        {
            var verb = onlyChecks ? "check" : "install";
            throw CtlException.BadArguments($"give the file as input: {Program} recover {verb} < NAME.bundle");
        }

        var account = new ServiceAccount(arguments.Given("user"));
        var directory = arguments.Flags.Text("config-dir");
        var install = new HostInstall(MemberBundle.Read(console.In), directory, account, progress)
        {
            DataDirectory = arguments.Given("data-dir"),
            OnlyChecks = onlyChecks,
            ReplacesUnseen = arguments.Flags.Switch("replace-unseen"),
        };
        console.Out.WriteLine(install.Run(console.Terminated));
        return Task.CompletedTask;
    }

    private static Task<int> OnConsoleAsync(UtlArguments arguments, Func<CtlConsole, RestoreProgress, Task> run)
        => arguments.OnConsoleAsync(async console =>
        {
            OpenSslLibrary.Require();
            await run(console, RestoreProgress.On(console));
            return CtlExit.Success;
        });
}
