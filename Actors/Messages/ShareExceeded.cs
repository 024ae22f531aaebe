using ActorEtcd.Dispatch;

namespace ActorEtcd.Messages;

/// <summary>For the log: a user was refused at a shared limit, or keeps others waiting.</summary>
internal sealed record ShareExceeded(string User, string What, long Held, long Limit) : INodeMessage;
