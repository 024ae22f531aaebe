using ActorEtcd.Messages;
using ActorEtcd.Specs.Actors.Apply;
using ActorEtcd.Specs.Support;
using ActorEtcd.Store;
using ActorEtcd.Watch;
using Akka.Actor;
using Akka.TestKit;

namespace ActorEtcd.Specs.Actors.Watch;

/// <summary>A hub and a stream that run on the spec's thread, so that it decides the order of all steps.</summary>
public abstract class SteppedWatchSpecBase : LongTimeoutTestKit
{
    protected const int CacheBytes = 64 * 1024, FragmentBytes = 100_000;

    protected SteppedWatchSpecBase()
        : base(VirtualTimeScheduler.Config)
    {
        Views = new ViewSource(Applied.Store.View);
        Hub = ActorOfAsTestActorRef<WatchHubActor>(WatchHubActor.Props(Views, Settings));
        Stream = ActorOfAsTestActorRef<WatchStreamActor>(WatchStreamActor.Props(Hub, Views, Settings, Sink));
    }

    private protected WatchSettings Settings { get; }
        = new(TimeSpan.FromMinutes(10), FragmentBytes) { CacheBytes = CacheBytes };

    protected IActorRef Hub { get; }

    protected IActorRef Stream { get; }

    protected long Revision => Views.Current.Revision;

    private protected AppliedStore Applied { get; } = new();

    private protected RecordingSink Sink { get; } = new();

    private protected ViewSource Views { get; }

    private protected static CreateWatch Watch(string key, string end = "", long start = 0)
        => new(new WatchRange(Bytes.FromUtf8(key), Bytes.FromUtf8(end))) { StartRevision = start };

    /// <summary>Makes the commands visible, but leaves it to the caller to tell the hub.</summary>
    private protected EventsApplied Publish(params RaftCommand[] commands)
    {
        var batch = Applied.Apply(commands);
        Views.Current = batch.View;
        return new EventsApplied(batch.View, batch.Changes);
    }

    /// <summary>One batch, with a revision for each put.</summary>
    protected void Put(string key, int times = 1)
        => Hub.Tell(Publish([.. Enumerable.Range(0, times).Select(put => AppliedStore.Put(key, $"{put}"))]));

    protected void Compact(long revision)
    {
        Publish(new CompactionRequest(revision));
        while (Applied.Store.CompactSlice(1000))
        {
        }

        Publish();
    }

    /// <summary>The sink is full of the refusal of a watcher without a range.</summary>
    protected void Pause()
    {
        Sink.IsFull = true;
        Stream.Tell(Watch("b", "a"));
    }

    protected void Resume()
    {
        Sink.IsFull = false;
        Stream.Tell(SinkDrained.Instance);
    }

    protected void ExpireCache()
    {
        Hub.Tell(ActorEtcd.Watch.ExpireCache.Instance);
        Hub.Tell(ActorEtcd.Watch.ExpireCache.Instance);
    }

    protected long[] RevisionsOf(long id) =>
        [.. Sink.Updates.Where(update => update.WatchId == id).SelectMany(u => u.Events).Select(e => e.Revision)];

    protected long[] CompactedWatchers() => [.. Sink.Updates.Where(u => u.CompactRevision > 0).Select(u => u.WatchId)];

    protected (long WatchId, long Revision)[] Progress() =>
    [
        .. Sink.Updates.Where(static update => update is { Created: false, Canceled: false, Events.IsEmpty: true })
            .Select(static update => (update.WatchId, update.HeaderRevision)),
    ];
}
