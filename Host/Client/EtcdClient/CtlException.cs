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

    public static CtlException BadArguments(string message) => new(CtlExit.BadArguments, message);
}
