namespace ActorEtcd.Host.Member.Routes;

/// <summary>Which calls of a route are recorded.</summary>
internal enum Auditing
{
    /// <summary>Refused calls go to the audit log.</summary>
    Refusals,

    /// <summary>All calls but reads go to the audit log.</summary>
    Writes,

    /// <summary>All calls go to the audit log, and failed ones to the member's log.</summary>
    Login,

    /// <summary>All calls but reads go to the audit log, and those that were not refused to the member's log.</summary>
    Administration,
}
