using ActorEtcd.Host.Client.Text;
using ActorEtcd.Host.Config;

namespace ActorEtcd.Host.Tools.CommandLine;

/// <summary>A flag of a command.</summary>
/// <param name="Name">Without dashes.</param>
/// <param name="Kind">How its value is read.</param>
/// <param name="Default">The value when it is not given, as the help shows it.</param>
/// <param name="Help">One sentence.</param>
/// <param name="Short">The single-letter shorthand, or '\0' for none.</param>
internal sealed record CtlFlag(string Name, CtlFlagKind Kind, string Default, string Help, char Short = '\0') : IFlag
{
    /// <summary>The values that the shell completes. They are accepted in any letter case.</summary>
    public string[] Choices { get; init; } = [];

    public bool IsSwitch => Kind == CtlFlagKind.Switch;

    public bool IsNamed(string name) => name == Name;

    /// <summary>Converts a server or <c>utl</c> flag definition.</summary>
    public static CtlFlag Of(FlagDefinition flag) => new(
        flag.Name, flag.MayBeBare ? CtlFlagKind.Switch : CtlFlagKind.Text, flag.Default, flag.Help, flag.Name == "write-out" ? 'w' : '\0')
    {
        Choices = [.. flag.Choices],
    };

    public static CtlFlag Switch(string name, string help, char shorthand = '\0')
        => new(name, CtlFlagKind.Switch, "false", help, shorthand);

    public static CtlFlag Text(string name, string standard, string help, char shorthand = '\0')
        => new(name, CtlFlagKind.Text, standard, help, shorthand);

    public static CtlFlag Number(string name, string help, string standard = "0")
        => new(name, CtlFlagKind.Number, standard, help);
}
