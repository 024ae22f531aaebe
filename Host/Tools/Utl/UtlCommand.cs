using ActorEtcd.Host.Config;
using ActorEtcd.Host.Tools.CommandLine;

namespace ActorEtcd.Host.Tools.Utl;

/// <summary>One command of <c>actor-etcd utl</c>.</summary>
/// <param name="Name">The words after <c>utl</c>.</param>
/// <param name="Usage">The usage text after the name.</param>
/// <param name="Help">One sentence.</param>
/// <param name="Flags">Its own flags, without dashes.</param>
/// <param name="RunAsync">Runs the command and returns the exit code.</param>
internal sealed record UtlCommand(
    string Name,
    string Usage,
    string Help,
    IReadOnlyList<FlagDefinition> Flags,
    Func<UtlArguments, Task<int>> RunAsync)
{
    /// <summary>Its place in the program's tree, where it has the last word of its name.</summary>
    public CtlCommand Node() => new(Name.Split(' ')[^1], Help, run: null, [.. Flags.Select(CtlFlag.Of)]);
}
