using ActorEtcd.Apply;
using ActorEtcd.Log;
using ActorEtcd.Members;
using ActorEtcd.Problems;
using ActorEtcd.Raft.Health;
using ActorEtcd.Raft.Recovery;
using ActorEtcd.Store;
using Akka.Actor;
using Akka.Event;

namespace ActorEtcd.Raft.Shell;

/// <summary>Carries out the core's effects. Each is one message or one timer.</summary>
internal sealed partial class RaftActor
{
    private readonly AppendTimes _appendTimes = new();

    private void CarryOut(RaftEffect effect) => WorkOf(effect)();

    // An expression, because the compiler finds no missing case in a statement.
    private Action WorkOf(RaftEffect effect) => effect switch
    {
        RaftEffect.Send e => () => Send(e.Message),
        RaftEffect.WriteEntries e => () => WriteEntries(e),
        RaftEffect.WriteTermAndVote e => () => _logActor.Tell(new PersistTermAndVote(e.Sequence, e.Term, e.Vote)),
        RaftEffect.WriteCommit e => () => _logActor.Tell(new PersistCommit(e.Index)),
        RaftEffect.Apply e => () => Apply(e),
        RaftEffect.AwaitEntries => AwaitEntries,
        RaftEffect.CompleteRead e => () => EndRead(e),
        RaftEffect.RefuseRead e => () => EndRead(e),
        RaftEffect.RefuseProposals e => () => RefuseProposals(e),
        RaftEffect.ArmElectionTimer e => () => Timers.StartSingleTimer(ElectionTimer, ElectionTick.Instance, e.Delay),
        RaftEffect.StartHeartbeats => StartHeartbeats,
        RaftEffect.StopHeartbeats => StopHeartbeats,
        RaftEffect.AwaitRound => AwaitRound,
        RaftEffect.AnnounceLeadership e => () => Announce(e),
        RaftEffect.EndTerm e => () => _proposer.Tell(new TermEnded(e.Term, _lastProposal)),
        RaftEffect.TransferSucceeded e => () => CompleteTransfer(new LeadershipTransferred(e.Leader)),
        RaftEffect.TransferFailed e => () => CompleteTransfer(new LeadershipTransferFailed(e.Reason)),
        RaftEffect.ReadLog => () => _logActor.Tell(ReadLog.Instance),
        RaftEffect.ReadEntries e => () => _logActor.Tell(new ReadPiece(
            new(e.After, e.AfterTerm, RaftConfiguration.Empty, StoreManifest.Empty, Bytes.Empty), e.BytesMax)),
        RaftEffect.StopForUnreadableLog e => () =>
            Context.Parent.Tell(new LogUnusable($"the WAL is corrupt after entry {e.After}", IsCorruption: true)),
        RaftEffect.TakeCheckpoint e => () => _apply.Tell(new CheckpointNeeded(e.Index)),
        RaftEffect.FetchCheckpoint e => () => Fetch(e),
        RaftEffect.EndFetch => StopFetching,
        RaftEffect.InstallCheckpoint e => () => Install(e),
        RaftEffect.LeaderMoving e => () => ReportMove(e),
        RaftEffect.CallArbiter e => () => CallArbiter(e.Call),
        RaftEffect.RemovedPeerIgnored e => () => LogRemoved(e.Peer),
        RaftEffect.Ignore e => () => LogIgnored(e),
        RaftEffect.ArmProbeTimer e => () => Timers.StartSingleTimer(ProbeTimer, ProbeTick.Instance, e.Delay),
        RaftEffect.SaveIncarnations e => () => SaveIncarnations(e),
        RaftEffect.PeerRejected e => () => LogRejected(e),
        RaftEffect.UnlistedPeerIgnored e => () => LogUnlisted(e),
        RaftEffect.RecoveryStarted e => () => _log.Warning(CorruptionProblems.Recovers(e.Reason).Line),
        RaftEffect.RecoveryWaits e => () => _log.Warning(CorruptionProblems.RecoveryWaits(e.For).Line),
        RaftEffect.FormerDirectoryWaits => () => _log.Warning(HistoryProblems.FormerDirectory().Line),
        RaftEffect.LostQuorumWaits e => () => _log.Warning(HistoryProblems.LostQuorum(e.Voters).Line),
        RaftEffect.LogRecoveryCompleted e => () => ReportRecovery(e.Index),
        RaftEffect.StopForConflict e => () =>
            Context.Parent.Tell(new HistoryConflict(e.Peer, e.IsForked) { Leads = e.Leads }),
    };

    private void WriteEntries(RaftEffect.WriteEntries e)
    {
        _logActor.Tell(new PersistEntries(e.Sequence, e.PrevIndex, e.Entries, e.CommitIndex));
        if (StateData.Role == RaftRole.Leader && e.Entries is [var first, ..] && first.Term == StateData.Term)
        {
            _appendTimes.Note(e.Entries, StateData.Now);
        }
    }

    private void Apply(RaftEffect.Apply e)
    {
        _apply.Tell(new ApplyCommitted(e.Entries, e.CommitIndex) { Appended = _appendTimes.FirstOf(e.Entries) });
        ScheduleFlush();
    }

    private void EndRead(RaftEffect.CompleteRead e)
    {
        if (_reads.Remove(e.Context, out var read))
        {
            read.Requester.Tell(new ReadIndexReady(read.RequestId, e.Index));
        }
    }

    private void EndRead(RaftEffect.RefuseRead e)
    {
        if (_reads.Remove(e.Context, out var read))
        {
            read.Requester.Tell(new ReadIndexRefused(read.RequestId, e.Reason));
        }
    }

    private void RefuseProposals(RaftEffect.RefuseProposals e)
    {
        _proposalsRefused += e.Payloads.Length;
        _proposer.Tell(new ProposalsRefused(e.Payloads, e.Reason));
    }

    private void Announce(RaftEffect.AnnounceLeadership e)
    {
        // A leader that returns after a false suspicion is no change.
        _leaderChanges += e.Leader.IsNone || e.Term == _ledTerm ? 0 : 1;
        _ledTerm = e.Leader.IsNone ? _ledTerm : e.Term;
        Context.Parent.Tell(new LeadershipChanged(e.Leader, e.Term));
    }

    private void Install(RaftEffect.InstallCheckpoint e)
    {
        _settings.Checkpoints.InstallChanged(isUnderWay: true);
        Context.Parent.Tell(new InstallCheckpoint(e.Manifest));
    }

    private void StopHeartbeats()
    {
        Timers.Cancel(HeartbeatTimer);
        _heartbeats?.Dispose();
        _status.PublishMatches([]);
        _status.IsSendingCheckpoint = false;
    }

    private void StartHeartbeats()
    {
        Timers.Cancel(ElectionTimer);
        var self = Self;
        _heartbeatAt = StateData.Now;
        _heartbeats = _settings.HeartbeatTimer?.Invoke(_settings.HeartbeatInterval, () => self.Tell(HeartbeatTick.Instance, ActorRefs.NoSender));
        if (_heartbeats is null)
        {
            Timers.StartPeriodicTimer(HeartbeatTimer, HeartbeatTick.Instance, _settings.HeartbeatInterval);
        }
    }

    // Rounds that start while the timer runs share it.
    private void AwaitRound()
    {
        if (!_isRoundAwaited)
        {
            _isRoundAwaited = true;
            Timers.StartSingleTimer(RoundTimer, RoundTick.Instance, _settings.FastQuorumTimeout);
        }
    }

    // Commits that happen while the timer runs share it.
    private void AwaitEntries()
    {
        if (!_areEntriesAwaited)
        {
            _areEntriesAwaited = true;
            Timers.StartSingleTimer(NoticeTimer, NoticeTick.Instance, CommitPace.NoticeDelay);
        }
    }

    private void Send(PeerMessage message)
    {
        var peer = _peers.RaftOf(message.To);
        if (peer is not null)
        {
            if (message is PeerMessage.InstallSnapshot offer)
            {
                CheckpointSent(offer);
            }

            // The message carries the sender's member id. Serializing and resolving a sender path would add 5% to read latency.
            peer.Tell(Stamps.Stamp(StateData, message), ActorRefs.NoSender);
        }
        else if (_unknownPeers.Add(message.To))
        {
            _log.Warning("no address is known for member {0}", message.To);
        }
    }

    private void CompleteTransfer(object response)
    {
        foreach (var requester in _transferRequesters)
        {
            requester.Tell(response);
        }

        _transferRequesters.Clear();
    }

    /// <summary>Logged once per member, because a removed member keeps sending until it learns of its removal.</summary>
    private void LogRemoved(MemberId member)
    {
        if (_unknownPeers.Add(member))
        {
            _log.Warning("rejected Raft message from removed member {0}", member);
        }
    }

    private void LogForeign(ForeignPeerMessage message)
    {
        if (_unknownPeers.Add(message.From))
        {
            _log.Warning(
                "request cluster ID mismatch: ignoring the messages of member {0} of cluster {1:x}",
                message.From,
                message.ClusterId);
        }
    }

    private void LogIgnored(RaftEffect.Ignore ignored)
    {
        if (ignored.IsFault)
        {
            _log.Warning(
                "ignoring {0} of member {1}: {2}",
                ignored.Message.GetType().Name,
                ignored.Message.From,
                ignored.Reason);
        }
    }
}
