using Akka.Actor;
using Akka.Dispatch.SysMsg;
using Akka.Event;

namespace ActorEtcd.Host.Member.Embedding;

/// <summary>
/// Stops the node after all shutdown phases and the application's actors, which can therefore use the store as long as a client could.
/// Akka's system guardian keeps the loggers running and delays the termination until this actor has stopped.
/// <code>
/// TerminationHook   all actors below /user have stopped
/// </code>
/// </summary>
internal sealed class NodeStopActor(Func<Task> stop) : UntypedActor
{
    private readonly ILoggingAdapter _log = Context.GetLogger();

    public static void Start(ExtendedActorSystem application, Func<Task> stop) => application.SystemGuardian.Tell(
        RegisterTerminationHook.Instance, application.SystemActorOf(Props.Create(() => new NodeStopActor(stop)), "etcd-node-stop"));

    protected override void OnReceive(object message)
    {
        if (message is TerminationHook)
        {
            _ = StopAsync((IInternalActorRef)Self);
        }
        else
        {
            Unhandled(message);
        }
    }

    private async Task StopAsync(IInternalActorRef self)
    {
        try
        {
            await stop().ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            _log.Warning(failure, "the embedded node did not stop cleanly");
        }

        self.Stop();
    }
}
