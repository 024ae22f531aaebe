using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Server.Api.Forwarding;
using static ActorEtcd.Host.Protos.Etcdserverpb.WatchCreateRequest.Types;

namespace ActorEtcd.Host.Tools.GrpcProxy;

/// <summary>
/// One client watch. Only the hub moves its cursor. Invariant: every matching event below <see cref="Next"/> has been posted to
/// the outbox, and none at or above it.
/// </summary>
internal sealed class ProxyWatcher(long id, KeyInterval keys, WatchCreateRequest request, CallContext context, WatchOutbox outbox)
{
    private readonly bool _wantsProgress = request.ProgressNotify;

    public long Id => id;

    /// <summary>The start revision in the client's request; 0 for future events only.</summary>
    public long RequestedStart { get; } = request.StartRevision;

    /// <summary>Orders the watchers of a range by their arrival.</summary>
    public long Serial { get; set; }

    public Sharing Sharing { get; } = new(
        keys,
        request.PrevKv,
        (request.Filters.Contains(FilterType.Noput), request.Filters.Contains(FilterType.Nodelete)),
        context.Identity,
        context.RequiresLeader);

    public bool TakesFragments { get; } = request.Fragment;

    /// <summary>The client's call context, used when an upstream watch is opened on its behalf.</summary>
    public CallContext Context => context;

    public WatchOutbox Outbox => outbox;

    /// <summary>The cursor: the first revision not yet sent.</summary>
    public required long Next { get; set; }

    /// <summary>From a progress request. Only a reconnection uses it, as etcd 3.4 may send it before events.</summary>
    public long Progress { get; set; }

    /// <summary>A shared upstream watch may be behind this one, whose client would then resume too early.</summary>
    public bool WantsProgress(long revision) => _wantsProgress && revision >= RequestedStart && revision >= Next - 1;
}

/// <summary>Watchers that agree in this can share an upstream watch.</summary>
/// <param name="Keys">With the namespace's prefix.</param>
/// <param name="RequiresLeader">Only such an upstream watch leaves an isolated member.</param>
internal readonly record struct Sharing(
    KeyInterval Keys, bool PrevKv, (bool NoPut, bool NoDelete) Filters, string Identity, bool RequiresLeader);
