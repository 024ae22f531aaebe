using System.Collections.Immutable;
using ActorEtcd.Auth;
using ActorEtcd.Dispatch;
using ActorEtcd.Log;
using Akka.Actor;

namespace ActorEtcd.Apply;

/// <summary>Install actor to apply actor: replace the state with a checkpoint from the leader. The response is <see cref="StateReplaced"/>.</summary>
internal sealed record ReplaceState(Applier Applier, CheckpointManifest Manifest) : INodeMessage;

/// <summary>Install actor to apply actor: free the index. The response is <see cref="IndexReleased"/>.</summary>
internal sealed record ReleaseIndex : INodeMessage;

internal sealed record IndexReleased : INodeMessage;

/// <summary>The apply actor has switched to this checkpoint's state.</summary>
internal sealed record StateReplaced(CheckpointManifest Manifest) : INodeMessage;

/// <summary>To the apply actor: list all leases.</summary>
internal sealed record ListLeases(Pending<ImmutableArray<LeaseId>> Reply) : IAwaitedRequest
{
    public void Fail(EtcdError error) => Reply.TryFail(error);
}

/// <summary>To the apply actor: list the keys attached to a lease, in key order.</summary>
internal sealed record ListLeaseKeys(LeaseId Id, Pending<ImmutableArray<Bytes>> Reply) : IAwaitedRequest
{
    public void Fail(EtcdError error) => Reply.TryFail(error);
}

/// <summary>To the apply actor: check the permission for all keys of the leases.</summary>
internal sealed record CheckLeaseKeys(
    ImmutableArray<LeaseId> Ids, AuthInfo? Requester, bool IsWrite, Pending<EtcdError> Reply) : IAwaitedRequest
{
    public void Fail(EtcdError error) => Reply.TryFail(error);
}

/// <summary>To the apply actor: respond once all compacted revisions have left the index.</summary>
internal sealed record AwaitCompaction(Pending<bool> Done) : IAwaitedRequest
{
    public void Fail(EtcdError error) => Done.TryFail(error);
}

/// <summary>To the apply actor: reclaim the space of compacted revisions, and respond after the next checkpoint.</summary>
internal sealed record Defragment(Pending<bool> Done) : IAwaitedRequest
{
    public void Fail(EtcdError error) => Done.TryFail(error);
}

/// <summary>To the apply actor: take a checkpoint now, regardless of the entry count.</summary>
internal sealed record CheckpointNow : INodeMessage
{
    public static readonly CheckpointNow Instance = new();
}

/// <summary>The actors that are notified of applied entries.</summary>
internal sealed record ApplyListeners(IActorRef Requests, IActorRef Watch, IActorRef Lease, IActorRef Checkpoint)
{
    /// <summary>The watch hub of the v2 store.</summary>
    public IActorRef V2Watch { get; init; } = ActorRefs.Nobody;
}

/// <summary>
/// Raft to apply actor: committed entries, in order and once per run. The <see cref="AppliedTo"/> response provides backpressure.
/// </summary>
internal sealed record ApplyCommitted(ImmutableArray<LogEntry> Entries, long CommitIndex) : INodeMessage
{
    /// <summary>The entries from the index on were committed after this time of the scheduler's clock. Only their leader knows it.</summary>
    public (long Index, TimeSpan At)? Appended { get; init; }
}

/// <summary>Apply to raft: everything up to the index is applied.</summary>
internal sealed record AppliedTo(long Index) : INodeMessage;

/// <summary>Apply actor to Raft: the configuration after an applied membership change.</summary>
internal sealed record ConfigurationApplied(RaftConfiguration Configuration) : INodeMessage;
