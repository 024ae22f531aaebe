using ActorEtcd.Host.Client.Text;
using ActorEtcd.Host.Member.Runtime;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Host.Config;

/// <summary>One flag of the server.</summary>
/// <param name="Name">The name without dashes; the environment variable is <c>ETCD_</c> and the name in capitals.</param>
/// <param name="Default">The value when neither flag nor environment gives one, as text.</param>
/// <param name="Section">The section of the help text.</param>
/// <param name="Help">One sentence for the help text.</param>
internal sealed record FlagDefinition(string Name, FlagKind Kind, string Default, string Section, string Help) : IFlag
{
    /// <summary>Why the flag has no effect here; null if it has.</summary>
    public string? Notice { get; init; }

    /// <summary>The flag that this is an older name of.</summary>
    public string? SpellingOf { get; init; }

    /// <summary>The allowed values of a choice.</summary>
    public IReadOnlyList<string> Choices { get; init; } = [];

    /// <summary>
    /// Whether an environment variable can set it. Flags that etcd has dropped have none, because applications use those names for
    /// their own variables.
    /// </summary>
    public bool IsInEnvironment { get; init; } = true;

    public bool IsHonoured => Notice is null;

    /// <summary>Whether the flag may come without a value.</summary>
    public bool MayBeBare => Kind is FlagKind.Switch or FlagKind.Ignored;

    public string EnvironmentVariable => "ETCD_" + Name.ToUpperInvariant().Replace('-', '_');

    /// <summary>Who inherits a flag of the server.</summary>
    internal Heirs Heirs { get; init; }

    /// <summary>The keys below <c>akka.etcd</c> that set the same, if they are not named like the flag.</summary>
    internal IReadOnlyList<string> Keys { get; init; } = [];

    /// <summary>Whether it keeps somebody out, so that a start must fail where it would be ignored.</summary>
    internal bool IsProtective { get; init; }

    bool IFlag.IsSwitch => MayBeBare;

    bool IFlag.IsNamed(string name) => name == Name;
}
