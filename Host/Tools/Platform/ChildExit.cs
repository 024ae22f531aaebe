namespace ActorEtcd.Host.Tools.Platform;

/// <summary>How a child process ended.</summary>
/// <param name="Code">The status as a shell reports it.</param>
/// <param name="Signal">The signal that ended the process, or 0.</param>
internal readonly record struct ChildExit(int Code, int Signal = 0)
{
    /// <summary>The text of Go's <c>exec.ExitError</c>.</summary>
    public override string ToString() => Signal == 0 ? $"exit status {Code}" : $"signal: {ProcessSignals.Describe(Signal)}";
}
