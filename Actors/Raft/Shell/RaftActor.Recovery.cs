using ActorEtcd.Checkpoints;
using ActorEtcd.Dispatch;
using ActorEtcd.Problems;
using ActorEtcd.Raft.Recovery;
using Akka.Actor;
using Akka.Event;

namespace ActorEtcd.Raft.Shell;

/// <summary>The effects of <see cref="PeerAdmission"/>, <see cref="Probing"/> and <see cref="LogRecovery"/>.</summary>
internal sealed partial class RaftActor
{
    private const string ProbeTimer = "probe";

    private static readonly TimeSpan SecondLeaderLogInterval = TimeSpan.FromMinutes(1);

    private readonly Dictionary<MemberId, RaftEffect.PeerRejected> _rejected = [];
    private readonly HashSet<MemberId> _unlisted = [];
    private TimeSpan _nextSecondLeaderLog = TimeSpan.MinValue;
    private IActorRef? _incarnationWriter;

    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(static _ => Directive.Escalate);

    private void SaveIncarnations(RaftEffect.SaveIncarnations e)
    {
        _incarnationWriter ??= Context.ActorOf(
            IncarnationWriterActor.Props(_settings.Incarnations!).WithDispatcher(CheckpointActor.Dispatcher),
            "incarnations");
        _incarnationWriter.Tell(new SaveIncarnationTable(e.Table));
    }

    private void ReportRecovery(long index)
    {
        _log.Info("recovered the log up to index {0}, this member votes again", index);
        Context.Parent.Tell(new LogRecoveryCompleted(index));
    }

    private void LogUnlisted(RaftEffect.UnlistedPeerIgnored ignored)
    {
        if (ignored.Leads && StateData.Now >= _nextSecondLeaderLog)
        {
            _nextSecondLeaderLog = StateData.Now + SecondLeaderLogInterval;
            _log.Error(HistoryProblems.SecondLeader(ignored.Peer).Line);
        }

        if (_unlisted.Add(ignored.Peer))
        {
            _log.Warning(HistoryProblems.Unlisted(ignored.Peer).Line);
        }
    }

    private void LogRejected(RaftEffect.PeerRejected rejected)
    {
        if (_rejected.GetValueOrDefault(rejected.Peer) == rejected)
        {
            return;
        }

        _rejected[rejected.Peer] = rejected;
        if (rejected.IsMutual)
        {
            // A warning, because the server hides the errors of actors while it starts.
            _log.Warning(HistoryProblems.Mutual(rejected.Peer).Line);
        }
        else
        {
            _log.Warning(HistoryProblems.PeerLostData(rejected.Peer).Line);
        }
    }

    private sealed class ProbeTick : INodeMessage
    {
        public static readonly ProbeTick Instance = new();
    }
}
