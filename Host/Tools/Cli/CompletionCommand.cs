using ActorEtcd.Host.Tools.CommandLine;

namespace ActorEtcd.Host.Tools.Cli;

/// <summary>Shell completion for <c>actor-etcd</c>, covering the server flags and all subcommands.</summary>
internal static class CompletionCommand
{
    /// <summary>Handles <c>__complete</c>, the hidden command that completion scripts call.</summary>
    public static Task<int> CompleteAsync(IReadOnlyList<string> words)
    {
        Console.Out.Write(Completer.Lines(ProgramTree.Root(), words));
        return Task.FromResult(0);
    }

    /// <summary><c>actor-etcd completion &lt;shell&gt;</c>.</summary>
    public static Task<int> RunAsync(string[] arguments)
    {
        if (arguments is not [var shell] || !ShellScript.Shells.Contains(shell))
        {
            Console.Error.WriteLine($"Usage: actor-etcd completion {string.Join('|', ShellScript.Shells)}");
            return Task.FromResult(1);
        }

        Console.Out.Write(ShellScript.Of(shell, "actor-etcd"));
        return Task.FromResult(0);
    }
}
