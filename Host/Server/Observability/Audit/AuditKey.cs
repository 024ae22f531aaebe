namespace ActorEtcd.Host.Server.Observability.Audit;

/// <summary>A key or range that a request names, and what it does there.</summary>
internal readonly record struct AuditKey(string Action, Bytes Key, Bytes RangeEnd = default, long Lease = 0);
