using ActorEtcd.Host.Client.Grpc;

namespace ActorEtcd.Host.Tools.GrpcProxy;

/// <summary>Starts a client watch.</summary>
internal sealed record JoinWatch(ProxyWatcher Watcher);

/// <summary>Resumes a watch that was paused by backpressure.</summary>
internal sealed record RejoinWatch(ProxyWatcher Watcher);

/// <summary>Removes a client watch. If the client requested this, it receives a cancel response.</summary>
internal sealed record LeaveWatch(ProxyWatcher Watcher, bool IsRequested);

/// <summary>The part of a client's progress request that concerns one watch.</summary>
internal sealed record AskProgress(ProxyWatcher Watcher, ProgressRound Round);

/// <summary>A response from an upstream watch. The next one is not read until <paramref name="Handled"/> completes.</summary>
/// <param name="Next">All events below this revision have been received.</param>
/// <param name="IsLive">Whether the watch had caught up with the cluster as of this response.</param>
internal sealed record UpstreamResponse(
    UpstreamWatch Watch, RelayedResponse Response, long Next, bool IsLive, TaskCompletionSource Handled);

/// <summary>An upstream watch lost its connection and is reconnecting.</summary>
internal sealed record UpstreamLost(UpstreamWatch Watch);

/// <summary>The cluster rejected an upstream watch.</summary>
internal sealed record UpstreamRejected(UpstreamWatch Watch, GrpcStatus Status);
