using ActorEtcd.Host.Tools.CommandLine;

namespace ActorEtcd.Host.Tools.Cli;

/// <summary>Shell completion for <c>actor-etcd</c>, covering the server flags and all subcommands.</summary>
internal static class CompletionCommand
{
    /// <summary><c>actor-etcd completion &lt;shell&gt;</c>.</summary>
    public static Task<int> RunAsync(string[] arguments)
    {
        var usage = $"Usage: actor-etcd completion {string.Join('|', ShellScript.Shells)}\n";
        switch (arguments)
        {
            case ["--help" or "-h"]:
                return PrintAsync(usage);
            case [var shell] when ShellScript.Shells.Contains(shell):
                return PrintAsync(ShellScript.Of(shell, "actor-etcd"));
            default:
                Console.Error.Write(usage);
                return Task.FromResult(1);
        }
    }

    public static Task<int> PrintAsync(string text)
    {
        Console.Out.Write(text);
        return Task.FromResult(0);
    }
}
