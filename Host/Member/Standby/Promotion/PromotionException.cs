namespace ActorEtcd.Host.Member.Standby.Promotion;

/// <summary>A step of a promotion failed or was refused. The message is for the operator. A write may have had its effect.</summary>
internal sealed class PromotionException(string message) : Exception(message);
