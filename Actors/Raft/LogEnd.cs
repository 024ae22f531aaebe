namespace ActorEtcd.Raft;

/// <summary>The term and index of a log's last entry.</summary>
internal readonly record struct LogEnd(long Term, long Index)
{
    /// <summary>Raft's comparison: whether a log that ends here is at least as up to date as the other.</summary>
    public bool Reaches(LogEnd other) => Term > other.Term || (Term == other.Term && Index >= other.Index);
}
