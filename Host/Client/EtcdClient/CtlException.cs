using ActorEtcd.Host.Client.Text;

namespace ActorEtcd.Host.Client.EtcdClient;

/// <summary>A failed command's message and exit code. Without a message, the error has already been printed.</summary>
internal sealed class CtlException : Exception
{
    public CtlException(int exitCode, string message)
        : base(message)
    {
        ExitCode = exitCode;
    }

    public int ExitCode { get; }

    /// <summary>The valid values, if the message refuses another one.</summary>
    public IReadOnlyList<string> Choices { get; private init; } = [];

    public static CtlException BadChoice(int exitCode, string message, params IReadOnlyList<string> choices)
        => new(exitCode, message) { Choices = choices };

    public static CtlException BadArguments(string message) => new(CtlExit.BadArguments, message);

    /// <summary>A person also sees the choices. A script gets etcd's text, with which it may compare.</summary>
    public string Describe(bool isTerminal)
        => isTerminal && Choices.Count > 0 ? $"{Message}; {FixedChoices.Expected(Choices)}" : Message;
}
