using Akka.Actor;
using Akka.Event;
using Akka.Persistence;
using static ActorEtcd.Specs.Host.Member.AkkaPersistence.PluginClient;

namespace ActorEtcd.Specs.Host.Member.AkkaPersistence;

/// <summary>A request of an actor that has stopped, which waits in the mailbox of a plug-in.</summary>
internal static class PendingRequest
{
    public static readonly string[] Kinds = ["write", "delete events", "save", "save chunks", "delete snapshot", "delete snapshots"];

    /// <summary>Sends a request for sequence number 1, runs <paramref name="meanwhile"/>, and then waits until the plug-in has responded.</summary>
    public static async Task RunAsync(ActorSystem system, PluginClient client, string kind, string id, Func<Task> meanwhile)
    {
        var (writer, responded, gate) = (system.ActorOf(Props.Empty), new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously), new Gate());
        await writer.GracefulStop(PluginFixture.WaitTimeout);
        system.EventStream.Subscribe(system.ActorOf(Props.Create(() => new Listener(writer, responded))), typeof(AllDeadLetters));
        var request = Of(kind, id, writer);
        var isJournal = request is IJournalRequest;
        var plugin = (IInternalActorRef)(isJournal ? client.Journal : client.Snapshots);
        await plugin.Ask<ActorIdentity>(new Identify(1), PluginFixture.WaitTimeout);

        // The read shows the plug-in the latest revision while the gate still holds the request back. A write of two ids stores nothing.
        plugin.Suspend();
        Task read = isJournal ? client.ReplayAsync("other") : client.LoadAsync("other");
        var held = isJournal
            ? plugin.Ask<object>(reply => new WriteMessages([Atomic("gate", 1, gate), Atomic("other", 1, "a")], reply, 1), PluginFixture.WaitTimeout, CancellationToken.None)
            : plugin.Ask<object>(new SaveSnapshot(new SnapshotMetadata("gate", 1, DateTime.UtcNow), gate), PluginFixture.WaitTimeout);
        plugin.Tell(request, writer);
        await meanwhile();
        plugin.Resume();
        await read;
        gate.Open();
        await Task.WhenAll(held, responded.Task).WaitAsync(PluginFixture.WaitTimeout);
    }

    private static object Of(string kind, string id, IActorRef writer) => kind switch
    {
        "write" => new WriteMessages([Atomic(id, 1, Tag("late", "t"))], writer, 1),
        "delete events" => new DeleteMessagesTo(id, 1, writer),
        "save" or "save chunks" => new SaveSnapshot(new SnapshotMetadata(id, 1, DateTime.UtcNow), "late".PadRight(kind == "save" ? 0 : 40_000)),
        "delete snapshot" => new DeleteSnapshot(new SnapshotMetadata(id, 1, DateTime.MinValue)),
        _ => new DeleteSnapshots(id, SnapshotSelectionCriteria.Latest),
    };

    /// <summary>Blocks its serializer and then fails it, so that nothing is stored.</summary>
    private sealed class Gate
    {
        private readonly TaskCompletionSource<bool> _opened = new();

        public bool Value => _opened.Task.WaitAsync(PluginFixture.WaitTimeout).GetAwaiter().GetResult();

        public void Open() => _opened.SetCanceled();
    }

    private sealed class Listener(IActorRef writer, TaskCompletionSource responded) : UntypedActor
    {
        protected override void OnReceive(object message)
        {
            if (message is AllDeadLetters { Message: IPersistenceMessage or DeleteMessagesSuccess or DeleteMessagesFailure } letter && letter.Recipient.Equals(writer))
            {
                responded.TrySetResult();
                Context.Stop(Self);
            }
        }
    }
}
