using ActorEtcd.Dispatch;

namespace ActorEtcd.Alarms;

/// <summary>To the space alarm actor: a grant was refused.</summary>
/// <param name="User">Empty while auth is disabled.</param>
internal sealed record LeaseRefused(string User, long Limit) : INodeMessage;
