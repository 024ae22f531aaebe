namespace ActorEtcd.Raft;

/// <summary>The first entry of a term that a log has known. The entries up to the next such start have the same term.</summary>
internal readonly record struct TermStart(long Index, long Term);
