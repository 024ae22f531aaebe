using System.Collections.Immutable;
using ActorEtcd.Log;
using ActorEtcd.Raft.Arbiter;
using ActorEtcd.Raft.Health;
using ActorEtcd.Raft.Recovery;

namespace ActorEtcd.Raft;

/// <summary>
/// The Raft algorithm: one method per kind of input, each of which changes the state and appends effects for
/// the shell to carry out in order. No clock, disk, network or randomness of its own: the same state and the
/// same inputs give the same effects.
/// </summary>
internal static class RaftCore
{
    /// <summary>The first input of a launch. A sole voter campaigns immediately; other members wait for a leader.</summary>
    public static void Start(RaftState s, List<RaftEffect> fx)
    {
        s.StartupGuard = s.Incarnations is null ? null : new StartupGuard(s.Now, s.Settings.ElectionTimeout);
        s.Health.Priority.Restart(s.Now);
        s.Health.Outage.Start(s);
        Committing.ApplyReady(s, fx);
        if (s.Configuration.IsSoleVoter(s.Id) && Elections.MayCampaign(s))
        {
            Elections.Campaign(s, transfer: false, fx);
        }
        else
        {
            Elections.ResetDeadline(s, fx);
        }

        LogRecovery.Resume(s, fx);
        Probing.Send(s, fx);
        Finish(s, fx);
    }

    /// <summary>After <see cref="RaftEffect.ArmProbeTimer"/>.</summary>
    public static void ProbeTimeout(RaftState s, List<RaftEffect> fx)
    {
        s.IsProbeTimerArmed = false;
        Probing.Send(s, fx);
        Finish(s, fx);
    }

    /// <summary>The table of a <see cref="RaftEffect.SaveIncarnations"/> is durable.</summary>
    public static void IncarnationsSaved(RaftState s, IncarnationTable table, List<RaftEffect> fx)
    {
        Stamps.OnSaved(s, table, fx);
        Finish(s, fx);
    }

    /// <summary>After <see cref="RaftEffect.ArmElectionTimer"/>.</summary>
    public static void ElectionTick(RaftState s, List<RaftEffect> fx)
    {
        if (!Elections.TryBeginGrace(s, fx))
        {
            ElectionTimeout(s, fx);
        }
    }

    /// <summary>A tick that gets no grace. It may be early, because hearing a leader does not re-arm it.</summary>
    public static void ElectionTimeout(RaftState s, List<RaftEffect> fx)
    {
        var lateness = s.Now - (s.ElectionTimerAt ?? s.Now);
        s.ElectionTimerAt = null;
        if (s.Role != RaftRole.Leader)
        {
            Reads.RefuseOverdue(s, fx);
            Transferring.FailIfOverdue(s, fx);
            if (s.Health.Silence.Suspects(s, lateness))
            {
                Failover.Begin(s, fx);
            }
            else
            {
                Elections.OnTimeout(s, fx);
            }

            LogRecovery.Ask(s, fx);
        }

        Finish(s, fx);
    }

    /// <summary>The failure detector suspects a member. Ignored unless it is the current leader.</summary>
    public static void LeaderSuspected(RaftState s, MemberId leader, List<RaftEffect> fx)
    {
        if (s.Role == RaftRole.Follower && s.Leader == leader)
        {
            Elections.OnSuspicion(s, fx);
        }

        Finish(s, fx);
    }

    /// <summary>The transport cannot reconnect to a member. That matters for the leader, and in a pair.</summary>
    public static void PeerDown(RaftState s, MemberId member, List<RaftEffect> fx, bool isStranger = false)
    {
        if (s.Role == RaftRole.Follower && s.Leader == member)
        {
            Failover.Begin(s, fx);
        }

        Arbitration.OnPeerDown(s, member, isStranger, fx);
        Finish(s, fx);
    }

    /// <summary>A heartbeat interval has passed at a member with an arbiter, in any role.</summary>
    public static void ArbiterTimeout(RaftState s, List<RaftEffect> fx)
    {
        if (s.Leading is null)
        {
            Arbitration.Check(s, fx);
        }

        Finish(s, fx);
    }

    /// <summary>After <see cref="RaftEffect.CallArbiter"/>. The response may be late, or never come.</summary>
    public static void ArbiterResponded(RaftState s, ArbiterResponse response, List<RaftEffect> fx)
    {
        Arbitration.OnResponse(s, response, fx);
        Finish(s, fx);
    }

    /// <summary>A peer has responded to a probe of the members actor.</summary>
    public static void PeerResponded(RaftState s, MemberId peer)
    {
        s.Health.Silence.PeerHeard(peer, s.Now);
        if (s.Health.Links.Responded(peer, s.Now))
        {
            s.Health.Priority.Restart(s.Now);
        }

        s.Health.Outage.EndIfOver(s);
    }

    /// <summary>Called with each round of those probes.</summary>
    public static void CheckHealth(RaftState s)
    {
        if (s.Health.DiskAt(s.Now) != DiskHealth.Healthy || s.Flow.Window.IsDownToReserve)
        {
            s.Health.Priority.Restart(s.Now);
        }

        s.Health.Outage.Check(s);
    }

    /// <summary>A heartbeat interval has passed at the leader.</summary>
    public static void HeartbeatTimeout(RaftState s, List<RaftEffect> fx)
    {
        if (s.Leading is not null)
        {
            Heartbeats.OnTimeout(s, s.Leading, fx);
            Arbitration.Check(s, fx);
        }

        Finish(s, fx);
    }

    /// <summary>After <see cref="RaftEffect.AwaitRound"/>.</summary>
    public static void RoundTimeout(RaftState s, List<RaftEffect> fx)
    {
        if (s.Leading is not null)
        {
            FastQuorum.OnTimeout(s, s.Leading, fx);
        }

        Finish(s, fx);
    }

    /// <summary>The heartbeat timer fired late because this member was starved. Call before <see cref="HeartbeatTimeout"/>.</summary>
    public static void HeartbeatLate(RaftState s)
    {
        if (s.Leading is not null)
        {
            Heartbeats.StartGrace(s, s.Leading);
        }
    }

    /// <summary>A message of another member. Bad ones and late ones are ignored with a reason.</summary>
    public static void Receive(RaftState s, PeerMessage message, List<RaftEffect> fx)
    {
        s.Health.Silence.PeerHeard(message.From, s.Now);
        var fault = PeerMessageCheck.FaultOf(s.Id, message);
        if (fault is not null)
        {
            fx.Add(new RaftEffect.Ignore(message, fault, IsFault: true));
        }
        else if (Terms.IsOfLeader(message) && Membership.IsRemovedByReplay(s, message.From))
        {
            fx.Add(new RaftEffect.Ignore(message, "the sender was removed"));
        }
        else if (s.Recovery is not null && s.Settings.FormerMembers.Contains(message.From))
        {
            fx.Add(new RaftEffect.RemovedPeerIgnored(message.From));
        }
        else if (PeerAdmission.Admit(s, message, fx))
        {
            Elections.HintIfRejected(s, message, fx);
            if (Terms.Admit(s, message, fx))
            {
                Arbitration.OnMessage(s, message);
                Dispatch(s, message, fx);
            }
        }

        Finish(s, fx);
    }

    /// <summary>A message of a member that the applied member list names as removed.</summary>
    public static void ReceiveFromRemoved(RaftState s, PeerMessage message, List<RaftEffect> fx)
    {
        if (RemovedPeers.Admit(s, message, fx) is { } admitted)
        {
            Receive(s, admitted, fx);
        }
    }

    public static void Propose(RaftState s, ImmutableArray<ReadOnlyMemory<byte>> payloads, List<RaftEffect> fx, bool isReserved = false)
    {
        for (var first = 0; first < payloads.Length;)
        {
            var batch = ProposalBatches.From(first, payloads, s.Settings.AppendBytesMax);
            Proposing.Propose(s, batch, isReserved, fx);
            Finish(s, fx);
            first += batch.Length;
        }
    }

    public static void ProposeConfigurationChange(RaftState s, ReadOnlyMemory<byte> change, List<RaftEffect> fx)
    {
        Proposing.ProposeConfigurationChange(s, change, fx);
        Finish(s, fx);
    }

    /// <summary>The apply actor applied a configuration change, or found that an entry changes nothing.</summary>
    public static void ConfigurationApplied(RaftState s, RaftConfiguration configuration, List<RaftEffect> fx)
    {
        Membership.Apply(s, configuration, fx);
        Probing.Send(s, fx);
        Finish(s, fx);
    }

    /// <summary>
    /// This member's request batcher asks for a read index under a context from <see cref="RaftState.TakeContext"/>.
    /// </summary>
    public static void ReadIndex(RaftState s, long context, List<RaftEffect> fx)
    {
        Reads.Ask(s, context, fx);
        Finish(s, fx);
    }

    /// <summary>Every write up to the sequence is on disk.</summary>
    public static void Persisted(RaftState s, long sequence, List<RaftEffect> fx)
    {
        Durability.Persisted(s, sequence, fx);
        if (s.Pair.Evidence.AwaitsWrite)
        {
            Arbitration.Check(s, fx);
        }

        Finish(s, fx);
    }

    public static void Applied(RaftState s, long index, List<RaftEffect> fx)
    {
        Committing.Applied(s, index, fx);
        Membership.Settle(s, fx);
        Finish(s, fx);
    }

    /// <summary>Transfers leadership, to the best other voter if the target is none.</summary>
    public static void TransferLeadership(RaftState s, MemberId target, List<RaftEffect> fx)
    {
        Transferring.Begin(s, target, isChoice: !target.IsNone, fx);
        Finish(s, fx);
    }

    /// <summary>Sends pending commit notices. Call again after <see cref="RaftEffect.AwaitEntries"/>.</summary>
    public static void Flush(RaftState s, List<RaftEffect> fx)
    {
        if (s.Leading is not null)
        {
            CommitNotices.Flush(s, s.Leading, fx);
        }
    }

    /// <summary>A checkpoint of this member is durable: entries up to it may be forgotten.</summary>
    public static void CheckpointSaved(RaftState s, CheckpointManifest manifest, List<RaftEffect> fx)
    {
        Checkpointing.Saved(s, manifest);
        Finish(s, fx);
    }

    public static void LogRead(RaftState s, LogRecovered? stored, List<RaftEffect> fx)
    {
        LogRetention.Restore(s, stored, fx);
        Finish(s, fx);
    }

    /// <summary>After <see cref="RaftEffect.ReadEntries"/>.</summary>
    public static void PieceRead(RaftState s, LogRead read, List<RaftEffect> fx)
    {
        s.Queue.OnRead(read, fx);
        Finish(s, fx);
    }

    public static void CheckpointFetched(RaftState s, CheckpointManifest manifest, List<RaftEffect> fx)
    {
        Checkpointing.Fetched(s, manifest, fx);
        Finish(s, fx);
    }

    public static void CheckpointFetchFailed(RaftState s, CheckpointManifest manifest, List<RaftEffect> fx)
    {
        Checkpointing.FetchFailed(s, manifest, fx);
        Finish(s, fx);
    }

    /// <summary>The state of this member is now that of the checkpoint being installed, durably.</summary>
    public static void CheckpointInstalled(RaftState s, long index, long term, List<RaftEffect> fx)
    {
        Checkpointing.Installed(s, index, term, fx);
        Finish(s, fx);
    }

    private static void Dispatch(RaftState s, PeerMessage message, List<RaftEffect> fx)
    {
        if (s.Recovery is { Floor: null } && Terms.IsOfLeader(message))
        {
            fx.Add(new RaftEffect.Ignore(message, "a later term may have been forgotten with the log"));
            return;
        }

        switch (message)
        {
            case PeerMessage.Probe m:
                Probing.OnProbe(s, m, fx);
                break;
            case PeerMessage.RequestRecoveryStatus m:
                LogRecovery.OnRequest(s, m, fx);
                break;
            case PeerMessage.RecoveryStatusReply m:
                LogRecovery.OnReply(s, m, fx);
                break;
            case PeerMessage.RequestPreVote m:
                Elections.OnRequestPreVote(s, m, fx);
                break;
            case PeerMessage.RequestVote m:
                Elections.OnRequestVote(s, m, fx);
                break;
            case PeerMessage.EntryCommitted m:
                Following.OnEntryCommitted(s, m, fx);
                break;
            case PeerMessage.ForwardProposals m:
                Proposing.OnForwarded(s, m, fx);
                break;
            case PeerMessage.ForwardConfigurationChange m:
                Proposing.OnForwardedChange(s, m, fx);
                break;
            case PeerMessage.ForwardedProposalsRefused m:
                Proposing.OnRefused(s, m, fx);
                break;
            case PeerMessage.RequestReadIndex m:
                Reads.OnRequest(s, m, fx);
                break;
            case PeerMessage.ReadIndexReply m:
                Reads.OnReply(s, m, fx);
                break;
            case PeerMessage.ReadIndexDenied m:
                Reads.OnDenied(s, m, fx);
                break;
            default:
                DispatchByRole(s, message, fx);
                break;
        }
    }

    private static void DispatchByRole(RaftState s, PeerMessage message, List<RaftEffect> fx)
    {
        switch (s.Role)
        {
            case RaftRole.Leader:
                LeaderHandlers.Receive(s, s.Leading!, message, fx);
                break;
            case RaftRole.PreCandidate:
            case RaftRole.Candidate:
                CandidateHandlers.Receive(s, message, fx);
                break;
            default:
                FollowerHandlers.Receive(s, message, fx);
                break;
        }
    }

    /// <summary>Announces what changed, and checks what must hold between any two inputs.</summary>
    private static void Finish(RaftState s, List<RaftEffect> fx)
    {
        Invariant.Check(
            s.Role == RaftRole.Leader == s.Leading is not null, $"role {s.Role} does not fit the leader's state");
        Invariant.Check(s.Log.LastTerm <= s.Term, $"the log ends in term {s.Log.LastTerm}, beyond {s.Term}");
        s.Queue.Check(fx);
        Checkpointing.EndFetchIfReached(s, fx);
        LogRecovery.CompleteIfCaughtUp(s, fx);
        UnlistedPeers.Track(s);
        if (s.StartupGuard?.IsOver(s) == true)
        {
            s.StartupGuard = null;
        }

        if (!s.Leader.IsNone && s.Leader != s.Announced.Leader)
        {
            s.Health.Outage.InContact(s.Now);
        }

        s.Health.Outage.EndIfOver(s);
        var current = (s.Leader, s.Term, s.Role);
        if (current == s.Announced)
        {
            return;
        }

        var leaderChanged = s.Announced.Leader != s.Leader || s.Announced.Term != s.Term;
        s.Announced = current;
        Failover.EndIfReplaced(s);
        fx.Add(new RaftEffect.AnnounceLeadership(s.Leader, s.Term, s.Role));
        if (leaderChanged)
        {
            Reads.RefuseForwarded(s, ReadRefusal.LeadershipLost, fx);
            Transferring.Resolve(s, fx);
        }
    }
}
