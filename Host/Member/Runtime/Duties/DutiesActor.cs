using ActorEtcd.Checkpoints;
using ActorEtcd.Client;
using ActorEtcd.Dispatch;
using Akka.Actor;

namespace ActorEtcd.Host.Member.Runtime.Duties;

/// <summary>
/// Owns what a member does by itself beside its node. Once this actor has stopped, no duty touches the data directory.
/// <code>
/// Publish       starts the publisher
/// BeginUpkeep   starts the duties of a member that serves and is published
/// Leave         starts to leave; a launch that is stopping still logs the removal
/// Stopping      stops the duties
/// </code>
/// A duty that fails stops the launch. Only the promoter is restarted, because the cluster serves without it.
/// </summary>
internal sealed class DutiesActor(ILaunch launch, ReadinessCheck readiness) : UntypedActor
{
    private const string Promoter = "promoter";

    public static Props Props(ILaunch launch, ReadinessCheck readiness)
        => Akka.Actor.Props.Create(() => new DutiesActor(launch, readiness));

    protected override void PreStart()
    {
        var self = Self;
        launch.Stopping.Register(() => self.Tell(new Stopping(), ActorRefs.NoSender));
    }

    // The guardian restarts this actor, but not its duties.
    protected override void PreRestart(Exception reason, object message)
    {
        launch.Fail(reason);
        base.PreRestart(reason, message);
    }

    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(failure =>
    {
        if (Sender.Path.Name == Promoter)
        {
            return Directive.Restart;
        }

        launch.Fail(failure);
        return Directive.Stop;
    });

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Publish or BeginUpkeep when launch.Stopping.IsCancellationRequested:
                break;
            case Publish publish:
                Context.ActorOf(PublisherActor.Props(launch, publish.Node, publish.OnPublished), "publisher");
                break;
            case BeginUpkeep upkeep:
                StartUpkeep(upkeep.Node);
                break;
            case Leave:
                Context.ActorOf(LeavingActor.Props(launch), "leaving");
                break;
            case Stopping:
                foreach (var duty in Context.GetChildren())
                {
                    Context.Stop(duty);
                }

                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void StartUpkeep(EtcdNode node)
    {
        var saver = MemoryQuotaActor.Props(launch, node.MemoryQuota).WithDispatcher(CheckpointActor.Dispatcher);
        Context.ActorOf(saver, "memory-quota");
        if (node.Settings.AutoCompaction.CompactsNearQuota)
        {
            Context.ActorOf(NearQuotaActor.Props(node.Compactor), "near-quota");
        }

        if (launch.Settings.AutoPromoteLearners)
        {
            Context.ActorOf(PromoterActor.Props(launch, node, readiness.SurveyOf(node)), Promoter);
        }
    }

    /// <param name="OnPublished">Called once, by an actor.</param>
    internal sealed record Publish(EtcdNode Node, Action OnPublished) : INodeMessage;

    internal sealed record BeginUpkeep(EtcdNode Node) : INodeMessage;

    internal sealed record Leave : INodeMessage;

    private sealed record Stopping : INodeMessage;
}
