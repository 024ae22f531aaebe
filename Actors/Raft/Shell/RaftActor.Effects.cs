using ActorEtcd.Apply;
using ActorEtcd.Log;
using ActorEtcd.Members;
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

    private void CarryOut(RaftEffect effect)
    {
        switch (effect)
        {
            case RaftEffect.Send e:
                Send(e.Message);
                break;
            case RaftEffect.WriteEntries e:
                _logActor.Tell(new PersistEntries(e.Sequence, e.PrevIndex, e.Entries, e.CommitIndex));
                if (StateData.Role == RaftRole.Leader && e.Entries is [var first, ..] && first.Term == StateData.Term)
                {
                    _appendTimes.Note(e.Entries, StateData.Now);
                }

                break;
            case RaftEffect.WriteTermAndVote e:
                _logActor.Tell(new PersistTermAndVote(e.Sequence, e.Term, e.Vote));
                break;
            case RaftEffect.WriteCommit e:
                _logActor.Tell(new PersistCommit(e.Index));
                break;
            case RaftEffect.Apply e:
                _apply.Tell(new ApplyCommitted(e.Entries, e.CommitIndex) { Appended = _appendTimes.FirstOf(e.Entries) });
                ScheduleFlush();
                break;
            case RaftEffect.AwaitEntries:
                AwaitEntries();
                break;
            case RaftEffect.CompleteRead e:
                if (_reads.Remove(e.Context, out var read))
                {
                    read.Requester.Tell(new ReadIndexReady(read.RequestId, e.Index));
                }

                break;
            case RaftEffect.RefuseRead e:
                if (_reads.Remove(e.Context, out var refused))
                {
                    refused.Requester.Tell(new ReadIndexRefused(refused.RequestId, e.Reason));
                }

                break;
            case RaftEffect.RefuseProposals e:
                _proposalsRefused += e.Payloads.Length;
                _proposer.Tell(new ProposalsRefused(e.Payloads, e.Reason));
                break;
            default:
                CarryOutRare(effect);
                break;
        }
    }

    private void CarryOutRare(RaftEffect effect)
    {
        switch (effect)
        {
            case RaftEffect.ArmElectionTimer e:
                Timers.StartSingleTimer(ElectionTimer, ElectionTick.Instance, e.Delay);
                break;
            case RaftEffect.StartHeartbeats:
                Timers.Cancel(ElectionTimer);
                StartHeartbeats();
                break;
            case RaftEffect.StopHeartbeats:
                Timers.Cancel(HeartbeatTimer);
                _heartbeats?.Dispose();
                _status.PublishMatches([]);
                _status.IsSendingCheckpoint = false;
                break;
            case RaftEffect.AwaitRound:
                AwaitRound();
                break;
            case RaftEffect.AnnounceLeadership e:
                // A leader that returns after a false suspicion is no change.
                _leaderChanges += e.Leader.IsNone || e.Term == _ledTerm ? 0 : 1;
                _ledTerm = e.Leader.IsNone ? _ledTerm : e.Term;
                Context.Parent.Tell(new LeadershipChanged(e.Leader, e.Term));
                break;
            case RaftEffect.EndTerm e:
                _proposer.Tell(new TermEnded(e.Term, _lastProposal));
                break;
            case RaftEffect.TransferSucceeded e:
                CompleteTransfer(new LeadershipTransferred(e.Leader));
                break;
            case RaftEffect.TransferFailed e:
                CompleteTransfer(new LeadershipTransferFailed(e.Reason));
                break;
            case RaftEffect.ReadLog:
                _logActor.Tell(ReadLog.Instance);
                break;
            case RaftEffect.ReadEntries e:
                var after = new CheckpointManifest(
                    e.After, e.AfterTerm, RaftConfiguration.Empty, StoreManifest.Empty, Bytes.Empty);
                _logActor.Tell(new ReadPiece(after, e.BytesMax));
                break;
            case RaftEffect.StopForUnreadableLog e:
                Context.Parent.Tell(new LogUnusable($"the WAL is corrupt after entry {e.After}", IsCorruption: true));
                break;
            case RaftEffect.TakeCheckpoint e:
                _apply.Tell(new CheckpointNeeded(e.Index));
                break;
            case RaftEffect.FetchCheckpoint e:
                Fetch(e);
                break;
            case RaftEffect.EndFetch:
                StopFetching();
                break;
            case RaftEffect.InstallCheckpoint e:
                _settings.Checkpoints.InstallChanged(isUnderWay: true);
                Context.Parent.Tell(new InstallCheckpoint(e.Manifest));
                break;
            case RaftEffect.LeaderMoving e:
                ReportMove(e);
                break;
            case RaftEffect.CallArbiter e:
                CallArbiter(e.Call);
                break;
            case RaftEffect.RemovedPeerIgnored e:
                LogRemoved(e.Peer);
                break;
            case RaftEffect.Ignore e:
                LogIgnored(e);
                break;
            default:
                CarryOutRecovery(effect);
                break;
        }
    }

    private void StartHeartbeats()
    {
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
