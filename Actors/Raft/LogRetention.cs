using ActorEtcd.Log;

namespace ActorEtcd.Raft;

/// <summary>
/// Drops entries from memory once every member has stored them, so that most never reach the garbage collector's old generation. The WAL
/// keeps them until the next checkpoint. Only a new or wiped member can still need them, and the leader reads them back for it. Unlike a
/// new checkpoint, that works on a full disk.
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

    /// <summary>Asks for the dropped entries, at most once per election timeout.</summary>
    public static void Request(RaftState s, Leadership leading, List<RaftEffect> fx)
    {
        if (s.Now >= leading.NextLogReadAt)
        {
            leading.NextLogReadAt = s.Now + s.Settings.ElectionTimeout;
            fx.Add(RaftEffect.ReadLog.Instance);
        }
    }

    public static void Restore(RaftState s, LogRecovered? stored, List<RaftEffect> fx)
    {
        if (s.Leading is not null && (stored is null || !s.Log.TryRestore(stored)))
        {
            fx.Add(new RaftEffect.TakeCheckpoint(s.Log.BaseIndex));
        }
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
