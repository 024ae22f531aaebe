namespace ActorEtcd.Specs.Processes.Chaos;

/// <summary>One acquisition of a lock, and the interval in which no other client can have held it.</summary>
/// <param name="Token">The revision of the acquisition, which serves as the fencing token.</param>
/// <param name="HeldFrom">Timestamp after the response.</param>
/// <param name="HeldUntil">When the lease may end, or the release was sent.</param>
internal sealed record LockHold(string Lock, int Client, long Token, long AskedAt, long HeldFrom, long HeldUntil);
