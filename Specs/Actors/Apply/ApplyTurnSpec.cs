using ActorEtcd.Apply;
using ActorEtcd.Dispatch;
using ActorEtcd.Log;
using ActorEtcd.Messages;
using ActorEtcd.Specs.Support;
using ActorEtcd.Store;
using Akka.Actor;
using Akka.TestKit.TestActors;
using Xunit;

namespace ActorEtcd.Specs.Actors.Apply;

/// <summary>The apply actor on a node's executor, which keeps scheduled actors until the end of a turn.</summary>
public sealed class ApplyTurnSpec() : LongTimeoutTestKit(
    $"inline {{ type = Dispatcher, executor = \"{typeof(RelayExecutorConfigurator).AssemblyQualifiedName}\" }}")
{
    [Fact]
    public void Result_of_an_entry_does_not_wait_for_the_slices_that_follow_it()
    {
        var (store, slices, nobody) = (new AppliedStore(), new StalledSlices(), ActorRefs.Nobody);
        store.Apply(AppliedStore.Put("k", "1"), AppliedStore.Put("k", "2"));
        var requests = Sys.ActorOf(ForwardActor.Props(TestActor).WithDispatcher("inline"));
        requests.Tell("started");
        ExpectMsg("started");
        var apply = Sys.ActorOf(ApplyActor.Props(
            store.Applier,
            new CheckpointManifest(store.Index, 0, RaftConfiguration.Empty, StoreManifest.Empty, Bytes.Empty),
            new ApplyListeners(nobody, nobody, nobody, nobody) with { Requests = requests },
            new ViewSource(store.Store.View),
            new ReplicatedSource(store.Applier.Members, store.Applier.Alarms, store.Index),
            new ApplySettings(SnapshotCount: 100) { Compaction = slices }).WithDispatcher("inline"));

        try
        {
            apply.Tell(new ApplyCommitted([store.EntryOf(new CompactionRequest(3))], store.Index + 1), nobody);
            Assert.Single(ExpectMsg<BatchApplied>().Outcomes);
        }
        finally
        {
            slices.Resumed.SetResult();
        }
    }

    private sealed class StalledSlices : ICompactionObserver
    {
        public TaskCompletionSource Resumed { get; } = new();

        public void IndexSlice(TimeSpan duration, long changes) => Resumed.Task.Wait();

        public void MoveSlice(TimeSpan duration)
        {
        }

        public void Ended(TimeSpan duration, DateTimeOffset at)
        {
        }
    }
}
