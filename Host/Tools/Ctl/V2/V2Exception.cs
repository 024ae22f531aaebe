namespace ActorEtcd.Host.Tools.Ctl.V2;

/// <summary>A failed v2 command, with its exit code. The message is written verbatim to standard error.</summary>
internal sealed class V2Exception : Exception
{
    public V2Exception(int exitCode, string message)
        : base(message)
    {
        ExitCode = exitCode;
    }

    public int ExitCode { get; }

    /// <summary>Creates an error in the "Error:" format that most commands use.</summary>
    public static V2Exception Error(int exitCode, string reason) => new(exitCode, $"Error:  {reason}\n");
}
