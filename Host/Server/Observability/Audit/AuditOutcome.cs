namespace ActorEtcd.Host.Server.Observability.Audit;

internal enum AuditOutcome
{
    Ok,

    /// <summary>The caller lacked valid credentials or the permission.</summary>
    Refused,

    /// <summary>The request was rejected for another reason, and changed nothing.</summary>
    Failed,

    /// <summary>The request timed out or was cancelled. It may still have been applied.</summary>
    Unknown,
}
