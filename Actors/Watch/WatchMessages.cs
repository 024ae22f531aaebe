using System.Collections.Immutable;
using ActorEtcd.Auth;
using ActorEtcd.Dispatch;
using ActorEtcd.Store;
using Akka.Actor;

namespace ActorEtcd.Watch;

/// <summary>Apply actor to hub: a batch was published. It has changes, in whole revisions.</summary>
internal sealed record EventsApplied(StoreView View, ImmutableArray<StoreChange> Changes) : INodeMessage
{
    /// <summary>Counts the batch at <see cref="Bytes"/>, until the hub removes it.</summary>
    public HubBacklog? Backlog { get; init; }

    public long Bytes { get; init; }
}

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

/// <summary>API layer to stream: requests a stream-wide progress notification, once no watcher is behind.</summary>
internal sealed record RequestProgress : INodeMessage
{
    public static readonly RequestProgress Instance = new();
}

/// <summary>Stream to hub: marks the watcher for all its events.</summary>
internal sealed record AddWatcher(Watcher Watcher, MarkedWatchers Marks) : INodeMessage;

/// <summary>Stream to hub: the watcher has ended.</summary>
internal sealed record RemoveWatcher(Watcher Watcher) : INodeMessage;

/// <summary>Stream to hub: asks to be woken with a position at or beyond a revision that the store has.</summary>
internal sealed record AwaitRevision(long Revision) : INodeMessage;

/// <summary>Stream to hub, and back once it is the stream's turn: the watcher is at a large revision.</summary>
internal sealed record Measure(Watcher Watcher) : INodeMessage;

/// <summary>Stream to hub: ends the turn of <see cref="Measure"/>.</summary>
internal sealed record Measured : INodeMessage
{
    public static readonly Measured Instance = new();
}

/// <summary>Hub to itself: drops old events from the cache.</summary>
internal sealed record ExpireCache : INodeMessage
{
    public static readonly ExpireCache Instance = new();
}

/// <summary>To a stream, from its <see cref="MarkedWatchers"/>: there are marks to take, or turns to give.</summary>
internal sealed record Wake : INodeMessage
{
    public static readonly Wake Instance = new();
}

/// <summary>Stream to itself: retry a read that hit a corrupt record, or a store without its index.</summary>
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

    public bool Filters(bool isDelete) => isDelete ? NoDelete : NoPut;

    public bool Matches(StoreRecord record) => Range.Contains(record.Key) && !Filters(record.IsTombstone);
}

/// <summary>Sink to stream: the sink has capacity again.</summary>
internal sealed record SinkDrained : INodeMessage
{
    public static readonly SinkDrained Instance = new();
}
