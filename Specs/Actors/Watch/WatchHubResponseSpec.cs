using ActorEtcd.Dispatch;
using ActorEtcd.Specs.Actors.Apply;
using ActorEtcd.Specs.Actors.Dispatch;
using ActorEtcd.Watch;
using Akka.Actor;
using Akka.TestKit;
using Xunit;

namespace ActorEtcd.Specs.Actors.Watch;

/// <summary>The hub's turn runs on a thread for which the response to the write already waits.</summary>
public sealed class WatchHubResponseSpec() : WatchSpecBase(Quiet)
{
    // The guard takes a response away from a thread that a busy machine has stopped for 20 ms.
    private const int Attempts = 20;

    [Theory]
    [InlineData(InlineExecutor.MaxWaiting, 1, true)]
    [InlineData(InlineExecutor.MaxWaiting + 1, 1, false)]
    [InlineData(InlineExecutor.MaxWaiting + 1, InlineExecutor.MaxWaiting + 1, false)]
    public void Response_to_a_write_waits_only_for_few_watchers(int watchers, int ranges, bool waits)
    {
        var settings = new WatchSettings(ProgressInterval, FragmentBytes);
        var hub = ActorOfAsTestActorRef<WatchHubActor>(WatchHubActor.Props(Views, settings));
        var marks = new MarkedWatchers(ActorRefs.Nobody);
        for (var watcher = 0; watcher < watchers; watcher++)
        {
            var watch = Watch("a", $"b{watcher % ranges}", start: 2);
            hub.Receive(new AddWatcher(new Watcher(watch, watcher + 1), marks), TestActor);
        }

        Assert.Equal(waits, Enumerable.Range(0, Attempts).Any(_ => RespondsAfterTurnOf(hub)));
    }

    private bool RespondsAfterTurnOf(TestActorRef<WatchHubActor> hub)
    {
        var batch = Applied.Apply(AppliedStore.Put("a", "v"));
        var (thread, hasRespondedHere) = (Thread.CurrentThread, false);

        InlineExecutor.Open(isBrief: true);
        var applied = new EventsApplied(batch.View, batch.Changes);
        InlineExecutor.Execute(new Step(() => hub.Receive(applied, ActorRefs.NoSender)));
        InlineExecutor.Complete(new Step(() => hasRespondedHere = Thread.CurrentThread == thread));
        InlineExecutor.Run();

        return hasRespondedHere;
    }
}
