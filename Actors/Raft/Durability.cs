namespace ActorEtcd.Raft;

/// <summary>Releases the messages and votes that were waiting for a log write.</summary>
internal static class Durability
{
    /// <summary>Sends now if nothing is being written, else when everything asked for so far is on disk.</summary>
    public static void SendWhenDurable(RaftState s, PeerMessage message, List<RaftEffect> fx)
    {
        if (s.Persist.IsIdle)
        {
            Send(s, message, fx);
        }
        else
        {
            s.Persist.Defer(message);
        }
    }

    public static void Persisted(RaftState s, long sequence, List<RaftEffect> fx)
    {
        s.Health.Disk.Flushed(s.Now);
        var wasWritingVote = s.IsWritingVote;
        s.Log.DurableTo(s.Persist.Acknowledge(sequence, s.Now));
        Release(s, fx);
        if (wasWritingVote && !s.IsWritingVote && s.Leader.IsNone)
        {
            Elections.OnVoteDurable(s, fx);
        }

        if (s.Leading is null)
        {
            EarlyCommit.Commit(s, fx);
        }
        else if (s.Leading.Find(s.Id)!.Accepted(s.Log.DurableIndex))
        {
            Committing.Count(s, s.Leading, fx);
            EarlyCommit.OnLeaderDurable(s, s.Leading, fx);
        }
    }

    private static void Send(RaftState s, PeerMessage message, List<RaftEffect> fx)
    {
        // A later term may have replaced the entries since they were written.
        if (message is PeerMessage.AppendReply { Accepted: true, Index: var index } && message.Term == s.Term)
        {
            Invariant.Check(index <= s.Log.DurableIndex, $"acknowledged {index}, but stored {s.Log.DurableIndex}");
        }

        fx.Add(new RaftEffect.Send(message));
    }

    /// <summary>One acknowledgement of a leader's appends covers those before it, so only the last is sent.</summary>
    private static void Release(RaftState s, List<RaftEffect> fx)
    {
        while (s.Persist.TryRelease(out var message))
        {
            var isCovered = message is PeerMessage.AppendReply { Accepted: true } reply
                && s.Persist.NextReleasable is PeerMessage.AppendReply { Accepted: true } next
                && next.To == reply.To && next.Term == reply.Term && next.Index >= reply.Index;
            if (!isCovered)
            {
                Send(s, message, fx);
            }
        }
    }
}
