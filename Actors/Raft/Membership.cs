using ActorEtcd.Log;

namespace ActorEtcd.Raft;

/// <summary>
/// A configuration takes effect when its entry is applied. Configurations in use are never more than one change apart, because a leader
/// proposes a change only after applying the previous one, and no member campaigns while a committed change is unapplied.
/// </summary>
internal static class Membership
{
    /// <summary>Whether this member knows of a committed change that is not in force here yet.</summary>
    public static bool HasUnappliedChange(RaftState s)
    {
        for (var index = s.Log.AppliedIndex + 1; index <= s.Log.CommitIndex; index++)
        {
            if (s.Log[index].Kind == EntryKind.ConfigurationChange)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>The configuration after the changes that are in the log but not applied; null if they leave the voters as they are.</summary>
    public static RaftConfiguration? PendingVoters(RaftState s)
    {
        var next = s.Configuration;
        for (var index = s.Log.AppliedIndex + 1; index <= s.Log.LastIndex; index++)
        {
            next = s.Log[index].Kind == EntryKind.ConfigurationChange ? ConfigurationTransition.Apply(next, s.Log[index]) : next;
        }

        return next.Voters.SequenceEqual(s.Configuration.Voters) ? null : next;
    }

    /// <summary>The index of the last change that is in the log but not applied; 0 if there is none.</summary>
    public static long PendingIndex(RaftState s)
    {
        for (var index = s.Log.LastIndex; index > s.Log.AppliedIndex; index--)
        {
            if (s.Log[index].Kind == EntryKind.ConfigurationChange)
            {
                return index;
            }
        }

        return 0;
    }

    public static void Apply(RaftState s, RaftConfiguration configuration, List<RaftEffect> fx)
    {
        s.Configuration = configuration;
        if (s.Leading is not { } leading)
        {
            return;
        }

        // Removed members get one last commit notice, so that they learn of their removal.
        CommitNotices.NotifyAll(s, leading, fx);
        if (!configuration.IsVoter(s.Id))
        {
            // A leader that is no longer a voter must step down.
            TransferLeadership(s, leading, fx);
            Elections.BecomeFollower(s, MemberId.None, fx);
            return;
        }

        leading.Follow(configuration, s.Id, s.Log.LastIndex, s.Now);
        Committing.Count(s, leading, fx);
        Reads.Complete(s, leading, fx);
        Replication.SendToAll(s, leading, fx);
        if (s.Transfer is not null && !configuration.IsVoter(s.Transfer.Target))
        {
            fx.Add(new RaftEffect.TransferFailed($"member {s.Transfer.Target} is not a voter any more"));
            s.Transfer = null;
        }
    }

    /// <summary>A campaign may have waited for a change to be in force.</summary>
    public static void Settle(RaftState s, List<RaftEffect> fx)
    {
        if (s.Leading is not null)
        {
            return;
        }

        var isAlone = s.Role is RaftRole.Follower or RaftRole.PreCandidate && s.Leader.IsNone && s.Configuration.IsSoleVoter(s.Id);
        if ((isAlone || s.CampaignIsDeferred) && Elections.MayCampaign(s))
        {
            Elections.Campaign(s, transfer: s.CampaignIsDeferred, fx);
        }
    }

    /// <summary>Has the most up-to-date voter campaign immediately, which saves an election timeout.</summary>
    private static void TransferLeadership(RaftState s, Leadership leading, List<RaftEffect> fx)
    {
        if (Transferring.BestTarget(s, leading) is { IsNone: false } target)
        {
            fx.Add(new RaftEffect.Send(new PeerMessage.TimeoutNow(s.Id, target, s.Term)));
        }
    }
}
