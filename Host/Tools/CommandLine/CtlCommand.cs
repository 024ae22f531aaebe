namespace ActorEtcd.Host.Tools.CommandLine;

/// <summary>A command, or a group of commands when it cannot be run itself.</summary>
internal sealed record CtlCommand
{
    /// <summary>The root of a tool's commands, which the program's tree names.</summary>
    public CtlCommand()
        : this("", "", run: null)
    {
    }

    public CtlCommand(string usage, string help, Func<CtlContext, Task>? run, params CtlFlag[] flags)
    {
        Usage = usage;
        Help = help;
        Run = run;
        Flags = flags;
    }

    /// <summary>The command name followed by its argument syntax.</summary>
    public string Usage { get; init; }

    public string Help { get; init; }

    public Func<CtlContext, Task>? Run { get; }

    public CtlFlag[] Flags { get; init; }

    /// <summary>The long description, shown in addition to <see cref="Help"/>.</summary>
    public string Description { get; init; } = "";

    /// <summary>Flags that subcommands inherit.</summary>
    public CtlFlag[] Inherited { get; init; } = [];

    public CtlCommand[] Children { get; init; } = [];

    public bool IsHidden { get; init; }

    /// <summary>Whether the command parses its own flags.</summary>
    public bool IsRaw { get; init; }

    public string Name => Usage.IndexOf(' ', StringComparison.Ordinal) is var end and > 0 ? Usage[..end] : Usage;

    /// <summary>For a command that etcd lacks: a prefix that it shares keeps selecting etcd's command.</summary>
    public bool YieldsPrefixes { get; init; }

    /// <summary>A group of commands.</summary>
    public static CtlCommand Group(string name, string help, params CtlCommand[] children)
        => new($"{name} <subcommand>", help, run: null) { Children = children };

    /// <summary>Finds a subcommand by exact name or unique prefix.</summary>
    public CtlCommand? Child(string name)
    {
        if (Children.FirstOrDefault(child => child.Name == name) is { } exact)
        {
            return exact;
        }

        var matching = Children.Where(child => name.Length > 0 && !child.IsHidden && child.Name.StartsWith(name, StringComparison.Ordinal)).ToArray();
        matching = matching.Length > 1 ? [.. matching.Where(static child => !child.YieldsPrefixes)] : matching;
        return matching.Length == 1 ? matching[0] : null;
    }
}
