using ActorEtcd.Apply;
using ActorEtcd.Checkpoints;
using ActorEtcd.Dispatch;
using ActorEtcd.Log;
using ActorEtcd.Store;
using ActorEtcd.Wire;
using Akka.Actor;
using Akka.Event;

namespace ActorEtcd.Nodes;

/// <summary>Root or install actor to opener: read the state that the checkpoint names from disk.</summary>
/// <param name="IsStart">Nothing else is in use yet, so files that the checkpoint does not name can go.</param>
internal sealed record OpenState(CheckpointManifest Manifest, bool IsStart) : INodeMessage;

/// <summary>The state is in memory. The receiver owns the applier from here on.</summary>
internal sealed record StateOpened(Applier Applier, CheckpointManifest Manifest) : INodeMessage;

/// <summary>Opens stores from checkpoints, which reads many files and so belongs on the disk dispatcher.</summary>
internal sealed class StateOpenerActor(EtcdSettings settings) : UntypedActor
{
    private readonly ILoggingAdapter _log = Context.GetLogger();

    public static Props Props(EtcdSettings settings)
        => Akka.Actor.Props.Create(() => new StateOpenerActor(settings)).WithDispatcher(CheckpointActor.Dispatcher);

    /// <summary>The checkpoint that a data directory without one begins with; the same on every initial member.</summary>
    public static CheckpointManifest Bootstrap(EtcdSettings settings) => new(
        Index: 0,
        Term: 0,
        settings.Raft.InitialConfiguration,
        StoreManifest.Empty,
        ReplicatedStateCodec.Encode(settings.Bootstrap));

    protected override void OnReceive(object message)
    {
        if (message is OpenState open)
        {
            Sender.Tell(Open(open));
        }
        else
        {
            Unhandled(message);
        }
    }

    private object Open(OpenState open)
    {
        var manifest = open.Manifest;
        try
        {
            var state = StateSegments.Read(manifest, settings.Segments);
            var store = settings.Store with { Progress = line => _log.Info(line) };
            Action<SegmentCorruptedException>? purged = open.IsStart
                ? corruption => RepairActor.ReportPurge(_log, settings, corruption.Message)
                : null;
            var applier = new Applier(
                leases => MvccStore.Recover(
                    settings.Segments, leases, store, manifest.Store, manifest.Index, manifest.Term, purged),
                state,
                manifest.Configuration,
                settings.RequestIds.MayBeOwn,
                settings.AuthTokens);
            applier.V2.HistoryBytesMax = settings.V2HistoryBytesMax;
            if (open.IsStart)
            {
                settings.Segments.DeleteOrphans(manifest.Store);
            }

            return new StateOpened(applier, manifest);
        }
        catch (Exception corruption) when (corruption is SegmentCorruptedException or MalformedMessageException)
        {
            return new StateCorrupted(corruption.Message, (corruption as SegmentCorruptedException)?.Info);
        }
        catch (OutOfMemoryException)
        {
            throw new InsufficientMemoryException(MemoryCost.OutOfMemory);
        }
    }
}
