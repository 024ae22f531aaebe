using System.Collections.Immutable;
using ActorEtcd.Auth;
using ActorEtcd.Dispatch;
using ActorEtcd.Store;
using Akka.Actor;

namespace ActorEtcd.Watch;

/// <summary>Apply actor to hub: a batch was published. Events are in revision order and complete per revision.</summary>
internal sealed record EventsApplied(StoreView View, ImmutableArray<WatchEvent> Events) : INodeMessage;

/// <summary>Apply actor to hub: a snapshot from the leader replaced the store. Missed events must be read from its history.</summary>
internal sealed record StoreReplaced(StoreView View) : INodeMessage;

/// <summary>Apply actor to hub, and hub to every stream: users or roles have changed.</summary>
internal sealed record AuthChanged : INodeMessage
{
    public static readonly AuthChanged Instance = new();
}

/// <summary>API layer to hub: opens a watch stream that writes to the sink. The reply is the stream actor.</summary>
internal sealed record OpenWatchStream(IWatchSink Sink, Pending<IActorRef> Reply) : IAwaitedRequest
{
    public void Fail(EtcdError error) => Reply.TryFail(error);
}

/// <summary>API layer to stream: cancels a watcher.</summary>
internal sealed record CancelWatch(long WatchId) : INodeMessage;

/// <summary>API layer to stream: requests a stream-wide progress notification, which is sent once every watcher is live.</summary>
internal sealed record RequestProgress : INodeMessage
{
    public static readonly RequestProgress Instance = new();
}

/// <summary>Stream to hub: subscribes to live events in a range. The stream never reuses a join ID.</summary>
internal sealed record JoinLive(long Join, WatchRange Range) : INodeMessage;

/// <summary>Hub to stream: all events after <paramref name="Revision"/> will be delivered live; earlier ones are in the store.</summary>
internal sealed record JoinedLive(long Join, long Revision) : INodeMessage;

/// <summary>Stream to hub: cancels one subscription.</summary>
internal sealed record LeaveLive(long Join) : INodeMessage;

/// <summary>Stream to hub: cancels all of the stream's subscriptions. The reply is <see cref="LeftLive"/>.</summary>
internal sealed record PauseLive : INodeMessage
{
    public static readonly PauseLive Instance = new();
}

/// <summary>
/// Hub to stream: all subscriptions are cancelled, and every event through the revision was sent. If the stream did not request this,
/// the store was replaced and its watchers must catch up and rejoin.
/// </summary>
internal sealed record LeftLive(long Revision, bool IsRequested) : INodeMessage;

/// <summary>Hub to stream: the events of its ranges in one published batch.</summary>
internal sealed record LiveEvents(StoreView View, ImmutableArray<RangeEvents> Ranges) : INodeMessage;

/// <summary>The events for one join ID, in revision order and complete per revision.</summary>
internal readonly record struct RangeEvents(long Join, ImmutableArray<WatchEvent> Events);

/// <summary>
/// Stream to hub: requests the last dispatched revision. If that is below <paramref name="AtLeast"/>, the reply follows the next batch.
/// </summary>
internal sealed record ProgressQuery(long Token, long AtLeast = 0) : INodeMessage;

/// <summary>Hub to stream: every event up to the revision was sent before this message.</summary>
internal sealed record ProgressAt(long Token, long Revision) : INodeMessage;

/// <summary>Stream to itself: read the next slice of history.</summary>
internal sealed record ReadNextSlice : INodeMessage
{
    public static readonly ReadNextSlice Instance = new();
}

/// <summary>Stream to itself: retry a read that hit a corrupt record, which may have been repaired.</summary>
internal sealed record ReadAgain(Watcher Watcher) : INodeMessage;

/// <summary>Stream to itself: send periodic progress notifications to idle watchers that requested them.</summary>
internal sealed record NotifyProgress : INodeMessage
{
    public static readonly NotifyProgress Instance = new();
}

/// <summary>API layer to stream: creates a watcher (etcd: <c>WatchCreateRequest</c>).</summary>
internal sealed record CreateWatch(WatchRange Range) : INodeMessage
{
    /// <summary>The first revision to deliver; 0 for future events only. A negative one is rejected.</summary>
    public long StartRevision { get; init; }

    /// <summary>The id that the client chose; 0 lets the stream choose.</summary>
    public long WatchId { get; init; }

    public bool PrevKv { get; init; }

    public bool ProgressNotify { get; init; }

    /// <summary>Whether responses above the maximum request size are fragmented.</summary>
    public bool Fragment { get; init; }

    public bool NoPut { get; init; }

    public bool NoDelete { get; init; }

    /// <summary>The watcher is cancelled when this ends; null for the member's own watchers.</summary>
    public AccessGrant? Grant { get; init; }
}

/// <summary>Sink to stream: the sink has capacity again.</summary>
internal sealed record SinkDrained : INodeMessage
{
    public static readonly SinkDrained Instance = new();
}
