namespace ActorEtcd.Messages;

/// <summary>The commands that change prefix quotas. Both are idempotent.</summary>
internal closed record QuotaRequest : RaftCommand
{
    /// <summary>The feature level that introduced them.</summary>
    public const int Level = 4;

    /// <summary>Adds a quota, or replaces all limits of its prefix.</summary>
    public sealed record SetQuota(PrefixQuota Quota) : QuotaRequest;

    public sealed record DeleteQuota(Bytes Prefix) : QuotaRequest;
}
