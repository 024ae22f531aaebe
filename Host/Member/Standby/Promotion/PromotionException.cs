namespace ActorEtcd.Host.Member.Standby.Promotion;

/// <summary>A step of a promotion failed or was refused. The message is for the operator. A write may have had its effect.</summary>
internal sealed class PromotionException(string message) : Exception(message)
{
    /// <summary>Whether a timeout or an outage is the cause. Only that may be taken for a source that has stopped: one that refuses is running.</summary>
    public bool IsTransient { get; init; }
}
