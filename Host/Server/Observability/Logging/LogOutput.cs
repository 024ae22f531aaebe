#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Host.Logging;

/// <summary>A destination for log lines. Calls do not overlap, and each line is flushed before the call returns.</summary>
internal abstract class LogOutput : IDisposable
{
    /// <param name="line">The line, including its newline.</param>
    public abstract void Write(LogSeverity severity, ReadOnlySpan<byte> line);

    public abstract void Dispose();
}
