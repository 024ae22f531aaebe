using ActorEtcd.Log;

namespace ActorEtcd.Raft;

/// <summary>
/// Brings back a member under its old id whose log was quarantined, wiped or rolled back. It may have voted, and acknowledged
/// entries, in terms that it does not remember. Four rules keep the cluster safe:
/// <list type="number">
/// <item>It neither votes nor campaigns. Any leader is therefore elected by a quorum of members that have their logs. That quorum
/// intersects every quorum that committed an entry in a member other than this one, so the leader has the entry.</item>
/// <item>It ignores leaders until a quorum of voters that have their logs has reported its terms. That quorum intersects the one
/// that elected any leader this member has known, so the member is then in that leader's term or a later one. It cannot
/// acknowledge the entries or heartbeats of a deposed leader.</item>
/// <item>When asked, the leader resets the member's match index and replicates what is missing.</item>
/// <item>It votes again when every other member has reported its term, and it has stored and applied the current leader's log up
/// to the last index that the leader reported. That covers every entry it acknowledged to this leader and, by rule 1, every
/// committed entry it acknowledged to earlier ones. No candidate that it voted for is in a later term, since all have reported
/// theirs. Its vote in the current term goes to the leader.</item>
/// </list>
/// The member's own configuration can be as old as its data, so rule 2 uses the newest one that a peer reports. That may still be
/// one change behind, which is enough: quorums of consecutive configurations intersect.
/// Without a quorum of members that have their logs, no recovery completes and the operator has to decide.
/// </summary>
internal static class LogRecovery
{
    private const int RoundsBeforeWarning = 4;

    /// <summary>Starts a recovery in a running member. It keeps its log, which is a valid earlier state of the one that it lost.</summary>
    public static void Begin(RaftState s, string reason, List<RaftEffect> fx)
    {
        s.Recovery = new LogRecoveryState(s.Configuration, s.TakeContext());
        s.EarlierRunsTerm = long.MaxValue;
        s.CampaignIsDeferred = false;
        Elections.BecomeFollower(s, MemberId.None, fx);
        fx.Add(new RaftEffect.RecoveryStarted(reason));
        s.Incarnations?.Update(s.Incarnations.Table with { Status = IncarnationStatus.Recovering }, fx);
        Ask(s, fx);
    }

    /// <summary>Asks the members whose status is still needed. Called about once per election timeout.</summary>
    public static void Ask(RaftState s, List<RaftEffect> fx)
    {
        // The request makes the leader forget what this member acknowledged, so a restart must already know about the recovery.
        if (s.Recovery is not { FinalWrite: null } recovery || s.Incarnations is { Durable.Status: not IncarnationStatus.Recovering })
        {
            return;
        }

        var peers = recovery.Group.Members.Union(s.Configuration.Members).Union(s.Incarnations?.SeenBy.Keys ?? Enumerable.Empty<MemberId>());
        foreach (var peer in peers)
        {
            var isNeeded = !recovery.KnowsTerm ? peer != s.Id
                : peer == s.Leader ? MustAskLeader(s, recovery)
                : peer != s.Id && !recovery.Responses.ContainsKey(peer);
            if (isNeeded)
            {
                fx.Add(new RaftEffect.Send(new PeerMessage.RequestRecoveryStatus(s.Id, peer, recovery.Context)));
            }
        }

        if (++recovery.Rounds >= RoundsBeforeWarning && int.IsPow2(recovery.Rounds) && ObstacleOf(s, recovery) is { } obstacle)
        {
            fx.Add(new RaftEffect.RecoveryWaits(obstacle));
        }
    }

    public static void OnRequest(RaftState s, PeerMessage.RequestRecoveryStatus m, List<RaftEffect> fx)
    {
        var status = s.Leading is not null ? RecoveryStatus.Leading
            : s.Recovery is not null ? RecoveryStatus.LogLost : RecoveryStatus.Following;
        if (status == RecoveryStatus.Following && Membership.HasUnappliedChange(s))
        {
            fx.Add(new RaftEffect.Ignore(m, "the configuration to report is not applied yet"));
            return;
        }

        var reply = new PeerMessage.RecoveryStatusReply(s.Id, m.From, m.Context, s.Term, s.Log.LastIndex, status);
        fx.Add(new RaftEffect.Send(s.Recovery is null && s.Configuration.Contains(m.From)
            ? reply with { Configuration = RaftConfiguration.OfVoters(s.Configuration.Voters), AppliedIndex = s.Log.AppliedIndex }
            : reply));
        if (s.Leading?.Find(m.From) is { } progress)
        {
            progress.HeardAt = s.Now;
            progress.LostLog(s.Log.LastIndex);
            Replication.TrySend(s, progress, fx);
        }
    }

    public static void OnReply(RaftState s, PeerMessage.RecoveryStatusReply m, List<RaftEffect> fx)
    {
        if (s.Recovery is not { } recovery || m.Context != recovery.Context)
        {
            fx.Add(new RaftEffect.Ignore(m, "it responds to an earlier recovery"));
            return;
        }

        if (m.MemberTerm > s.Term)
        {
            Elections.StepDown(s, m.MemberTerm, MemberId.None, fx);
        }

        recovery.Record(m);
        if (m.Status == RecoveryStatus.Leading && m.MemberTerm == s.Term)
        {
            recovery.Target = (m.MemberTerm, m.LastIndex);
            recovery.Progress = (s.VerifiedIndex, s.Now);
        }
    }

    /// <summary>Applies rule 4. The vote becomes durable first, then the new incarnation, and only then does the member vote.</summary>
    public static void CompleteIfCaughtUp(RaftState s, List<RaftEffect> fx)
    {
        if (s.Recovery is not { } recovery)
        {
            return;
        }

        if (recovery.FinalWrite is null && HasCaughtUp(s, recovery))
        {
            // After a restart the member serves what it knows to be committed. The write of the vote makes this one durable too.
            s.WrittenCommit = Math.Max(s.WrittenCommit, recovery.Target.Index);
            fx.Add(new RaftEffect.WriteCommit(recovery.Target.Index));
            Terms.SetVote(s, s.Vote.IsNone ? s.Leader : s.Vote, fx);
            recovery.FinalWrite = s.Persist.Requested;
        }

        if (recovery.FinalWrite is not { } write || s.Persist.Acknowledged < write)
        {
            return;
        }

        if (s.Incarnations is { Table.Status: IncarnationStatus.Recovering } known)
        {
            var own = known.Table.Own;
            var recoveries = known.SeenBy.Values.Append(own).Max(static seen => seen?.Recoveries ?? 0) + 1;
            known.Update(known.Table with { Own = own with { Recoveries = recoveries }, Status = IncarnationStatus.Current }, fx);
        }

        if (s.Incarnations is null or { Durable.Status: IncarnationStatus.Current })
        {
            s.Recovery = null;
            s.EarlierRunsTerm = s.Term;
            fx.Add(new RaftEffect.LogRecoveryCompleted(recovery.Target.Index));
            Probing.Send(s, fx);
        }
    }

    private static bool HasCaughtUp(RaftState s, LogRecoveryState recovery) => recovery.KnowsTerm
        && !s.Leader.IsNone
        && recovery.Target.Term == s.Term
        && Math.Min(s.VerifiedIndex, Math.Min(s.Log.DurableIndex, s.Log.AppliedIndex)) >= recovery.Target.Index
        && s.Configuration.Members.All(member => member == s.Id || recovery.Responses.ContainsKey(member));

    /// <summary>What the recovery waits for, unless it is only receiving data.</summary>
    private static string? ObstacleOf(RaftState s, LogRecoveryState recovery)
    {
        var members = recovery.Group.Members.Union(s.Configuration.Learners);
        var silent = members.Where(member => member != s.Id && !recovery.Responses.ContainsKey(member)).ToArray();
        return silent.Length > 0 ? $"a response from member {string.Join(", ", silent)}"
            : !recovery.KnowsTerm ? "a quorum of other members that have their data"
            : s.Leader.IsNone ? "a leader"
            : null;
    }

    /// <summary>A delayed acknowledgement from before the loss can raise the match index again, which stalls replication.</summary>
    private static bool MustAskLeader(RaftState s, LogRecoveryState recovery)
    {
        if (recovery.Target.Term != s.Term)
        {
            return true;
        }

        if (s.VerifiedIndex > recovery.Progress.Index || s.Install is not null || s.VerifiedIndex >= recovery.Target.Index)
        {
            recovery.Progress = (s.VerifiedIndex, s.Now);
            return false;
        }

        return s.Now - recovery.Progress.Since > 4 * s.Settings.ElectionTimeout;
    }
}
