using ActorEtcd.Log;
using ActorEtcd.Raft.Arbiter;

namespace ActorEtcd.Raft;

/// <summary>
/// A configuration takes effect when its entry is applied. Configurations in use are never more than one change apart, because a leader
/// proposes a change only after applying the previous one, and no member campaigns while a committed change is unapplied.
/// </summary>
internal static class Membership
{
    /// <summary>Whether this member knows of a committed change that is not in force here yet.</summary>
    public static bool HasUnappliedChange(RaftState s) => HasChange(s, s.Log.AppliedIndex, s.Log.CommitIndex);

    /// <summary>Whether a change is in force here that a crash would take from this log, as other members have committed it.</summary>
    public static bool HasUnflushedChange(RaftState s) => HasChange(s, Math.Max(s.Log.DurableIndex, s.Log.BaseIndex), s.Log.AppliedIndex);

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

    /// <summary>Whether an entry that is still being replayed removes the peer, as after <c>--force-new-cluster</c>.</summary>
    public static bool IsRemovedByReplay(RaftState s, MemberId peer)
    {
        RaftConfiguration? pair = null;
        for (var index = s.Log.AppliedIndex + 1; index <= Math.Min(s.Log.CommitIndex, s.InitialLastIndex); index++)
        {
            if (s.Log[index].Kind == EntryKind.ConfigurationChange)
            {
                pair = ConfigurationTransition.Apply(pair ?? RaftConfiguration.OfVoters(s.Id, peer), s.Log[index]);
            }
        }

        return pair?.Contains(peer) == false;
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

    /// <summary>
    /// A sole voter whose durable log adds a second one commits that change, as it is the quorum, and then needs the new voter to lead.
    /// If it led alone first, a copy of its directory could do so in the same term and append other entries, and would no longer be
    /// taken for a fork once the change is in force.
    /// </summary>
    /// <returns>Whether there was such a change.</returns>
    public static bool CommitGrowth(RaftState s, List<RaftEffect> fx)
    {
        for (var index = s.Log.CommitIndex + 1; s.Configuration.IsSoleVoter(s.Id) && index <= s.Log.DurableIndex; index++)
        {
            var addsVoter = s.Log[index].Kind == EntryKind.ConfigurationChange
                && ConfigurationTransition.Apply(s.Configuration, s.Log[index]).Voters.Length > 1;
            if (addsVoter)
            {
                Committing.CommitTo(s, index, fx);
                return true;
            }
        }

        return false;
    }

    public static void Apply(RaftState s, RaftConfiguration configuration, List<RaftEffect> fx)
    {
        var removesLeader = s.Configuration.IsVoter(s.Leader) && !configuration.IsVoter(s.Leader);
        s.Configuration = configuration;
        PairRules.FollowLog(s);
        if (s.Leading is not { } leading)
        {
            if (removesLeader)
            {
                Failover.OnLeaderRemoved(s, fx);
            }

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

    private static bool HasChange(RaftState s, long after, long through)
    {
        for (var index = after + 1; index <= through; index++)
        {
            if (s.Log[index].Kind == EntryKind.ConfigurationChange)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Has the most up-to-date voter campaign immediately, which saves an election timeout.</summary>
    private static void TransferLeadership(RaftState s, Leadership leading, List<RaftEffect> fx)
    {
        if (leading.Placement.Successor(s, leading, mustBeLongest: true) is { IsNone: false } target)
        {
            fx.Add(new RaftEffect.Send(new PeerMessage.TimeoutNow(s.Id, target, s.Term)));
        }
    }
}
