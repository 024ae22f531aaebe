using ActorEtcd.Dispatch;
using ActorEtcd.Log;
using ActorEtcd.Store;

namespace ActorEtcd.Apply;

/// <summary>To the apply actor: capture the whole replicated state at one index.</summary>
internal sealed record CaptureState(Pending<CapturedState> Reply) : IAwaitedRequest
{
    public void Fail(EtcdError error) => Reply.TryFail(error);
}

/// <summary>An immutable copy of the replicated state at the view's applied index.</summary>
internal sealed record CapturedState(StoreView View, ReplicatedState State, RaftConfiguration Configuration)
{
    /// <summary>The leaderships of the log that has led to it; null if they are unknown.</summary>
    internal TermHistory? Terms { get; init; }
}
