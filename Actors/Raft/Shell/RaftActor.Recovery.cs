using ActorEtcd.Checkpoints;
using ActorEtcd.Dispatch;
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

    private void CarryOutRecovery(RaftEffect effect)
    {
        switch (effect)
        {
            case RaftEffect.ArmProbeTimer e:
                Timers.StartSingleTimer(ProbeTimer, ProbeTick.Instance, e.Delay);
                break;
            case RaftEffect.SaveIncarnations e:
                _incarnationWriter ??= Context.ActorOf(
                    IncarnationWriterActor.Props(_settings.Incarnations!).WithDispatcher(CheckpointActor.Dispatcher), "incarnations");
                _incarnationWriter.Tell(new SaveIncarnationTable(e.Table));
                break;
            case RaftEffect.PeerRejected e:
                LogRejected(e);
                break;
            case RaftEffect.UnlistedPeerIgnored e:
                LogUnlisted(e);
                break;
            case RaftEffect.RecoveryStarted e:
                _log.Warning("{0}; this member recovers its log from the leader and serves no clients until then", e.Reason);
                break;
            case RaftEffect.RecoveryWaits e:
                _log.Warning(
                    "log recovery is waiting for {0}. Start the other members, or remove those that are gone for good. If no quorum has "
                    + "its data, " + Remedies.Recover,
                    e.For);
                break;
            case RaftEffect.RecoveryFromCopies:
                _log.Warning("most voters run on older copies of their data directories; the cluster continues from the newest, without the writes after it");
                break;
            case RaftEffect.LogRecoveryCompleted e:
                _log.Info("recovered the log up to index {0}, this member votes again", e.Index);
                Context.Parent.Tell(new LogRecoveryCompleted(e.Index));
                break;
            case RaftEffect.StopForConflict e:
                Context.Parent.Tell(new HistoryConflict(e.Peer, e.IsForked) { Leads = e.Leads });
                break;
            default:
                throw new InvariantViolatedException($"effect {effect.GetType().Name} is not handled");
        }
    }

    private void LogUnlisted(RaftEffect.UnlistedPeerIgnored ignored)
    {
        if (ignored.Leads && StateData.Now >= _nextSecondLeaderLog)
        {
            _nextSecondLeaderLog = StateData.Now + SecondLeaderLogInterval;
            _log.Error(
                "member {0} leads another history of this cluster: both may be accepting writes and granting the same locks. Stop the members of the "
                + "history that is not wanted, and move their data directories away",
                ignored.Peer);
        }

        if (_unlisted.Add(ignored.Peer))
        {
            _log.Warning(
                "ignoring member {0}, which is not in the member list and has another history of this cluster. If that history was given up, stop "
                + "that member and move its data directory away. If not, this cluster lacks its writes: "
                + Remedies.ChooseHistory,
                ignored.Peer);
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
            _log.Warning(
                "member {0} and this member have two histories of the cluster, and ignore each other: a quorum has run on older or emptied data "
                + "directories. Compare their keys with `etcdctl get --consistency=s`. Stop the one with the unwanted data, move its data directory away, "
                + "and start it with --initial-cluster-state=existing. If the wanted data has no leader, "
                + Remedies.ChooseHistory,
                rejected.Peer);
        }
        else
        {
            _log.Warning(
                "member {0} runs on an emptied, older or restored data directory; ignoring its votes until it has recovered its log",
                rejected.Peer);
        }
    }

    private sealed class ProbeTick : INodeMessage
    {
        public static readonly ProbeTick Instance = new();
    }
}
