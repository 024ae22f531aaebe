using ActorEtcd.Host.Server.Observability.Logging;

namespace ActorEtcd.Host.Server.Observability.Audit;

/// <summary>The values of <c>--audit-log</c> and its rotation.</summary>
internal sealed record AuditSettings(string Output, LogRotation Rotation)
{
    /// <summary>Whether records go to the member's log instead of a file.</summary>
    public bool IsMemberLog => Output.Equals("log", StringComparison.OrdinalIgnoreCase);
}
