using ActorEtcd.Host.Tools.CommandLine;

namespace ActorEtcd.Host.Tools.Cli;

/// <summary>A first word of <c>actor-etcd</c>. Each tool reads the rest in the dialect of what it replaces.</summary>
/// <param name="Usage">The name, followed by the syntax of the arguments.</param>
/// <param name="Help">One sentence, without its full stop.</param>
/// <param name="RunAsync">Takes the words after the name, and returns the exit code.</param>
/// <param name="Tree">Its flags and commands. They are made on demand, so that no start pays for other tools.</param>
internal sealed record Tool(string Usage, string Help, Func<string[], Task<int>> RunAsync, Func<CtlCommand> Tree)
{
    public string Name => Usage.Split(' ')[0];
}
