using Akka.Actor;
using Akka.Persistence;

namespace ActorEtcd.Host.Member.AkkaPersistence;

/// <summary>What the journal and the snapshot store need for the requests that they take over from Akka's base classes.</summary>
internal static class PluginRequests
{
    /// <summary>False only for a local actor that has stopped.</summary>
    public static bool IsAlive(this IActorRef writer) => writer is not ActorRefWithCell { Underlying.IsTerminated: true };

    /// <summary>Sends the outcome of an operation. Akka's <c>publish-plugin-commands</c> applies to deletions.</summary>
    public static void Respond(IActorContext plugin, object request, IActorRef writer, Task operation, object success, Func<Exception, object> failure)
    {
        var (system, self) = (plugin.System, plugin.Self);
        var publishes = request is not SaveSnapshot && Akka.Persistence.Persistence.Instance.Apply(system).Settings.Internal.PublishPluginCommands;
        _ = RespondAsync();

        async Task RespondAsync()
        {
            try
            {
                await operation.ConfigureAwait(false);
                writer.Tell(success, self);
            }
            catch (Exception cause)
            {
                writer.Tell(failure(cause), self);
            }

            if (publishes)
            {
                system.EventStream.Publish(request);
            }
        }
    }
}
