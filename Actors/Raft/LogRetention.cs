namespace ActorEtcd.Raft;

/// <summary>
/// Drops entries from memory once every member has stored them, so that most never reach the garbage collector's old generation. The WAL
/// keeps them until the next checkpoint. Only a new or wiped member can still need them, and the leader takes a checkpoint for it.
/// </summary>
internal static class LogRetention
{
    /// <summary>The last entry that every voter and learner has stored.</summary>
    public static long ReplicatedIndex(Leadership leading)
    {
        var index = long.MaxValue;
        foreach (var progress in leading.Members)
        {
            index = Math.Min(index, progress.Match);
        }

        return index;
    }

    /// <summary>Any index is safe, because only entries that are applied and durable here are dropped.</summary>
    public static void Release(RaftState s, long replicatedIndex)
    {
        if (s.Log.SizeBytes > s.Settings.ReplicatedBytesMax)
        {
            s.Log.Compact(Math.Min(replicatedIndex, Math.Min(s.Log.AppliedIndex, s.Log.DurableIndex)));
        }
    }
}
