using System.Collections.Immutable;
using ActorEtcd.Dispatch;

namespace ActorEtcd.Lease;

/// <summary>A change of the lease table, sent to the lease actor in log order.</summary>
internal closed record LeaseChange(LeaseId Id)
{
    public sealed record Granted(LeaseRecord Record) : LeaseChange(Record.Id);

    public sealed record Removed(LeaseId Id) : LeaseChange(Id);

    public sealed record Checkpointed(LeaseId Id, long RemainingTtlSeconds) : LeaseChange(Id);
}

/// <summary>Apply actor to lease actor: what a batch changed.</summary>
internal sealed record LeasesChanged(ImmutableArray<LeaseChange> Changes, long Index = 0) : INodeMessage;

/// <summary>Apply actor to lease actor: the complete lease table, replacing the previous one.</summary>
internal sealed record LeasesRestored(ImmutableArray<LeaseRecord> Leases, long Index = 0) : INodeMessage;

/// <summary>The remaining and the granted time to live in seconds; remaining is -1 when there is no such lease.</summary>
public readonly record struct LeaseTtl(long RemainingSeconds, long GrantedSeconds)
{
    public static readonly LeaseTtl NotFound = new(-1, 0);
}

/// <summary>To the lease actor: renew a lease and respond with its TTL.</summary>
internal sealed record RenewLease(LeaseId Id, Pending<LeaseTtl> Reply) : IAwaitedRequest
{
    public void Fail(EtcdError error) => Reply.TryFail(error);
}

/// <summary>To the lease actor: respond with a lease's remaining TTL.</summary>
internal sealed record QueryLease(LeaseId Id, Pending<LeaseTtl> Reply) : IAwaitedRequest
{
    public void Fail(EtcdError error) => Reply.TryFail(error);
}

/// <summary>A message between the lease actors of two members.</summary>
internal closed record LeasePeerMessage(long Correlation) : INodeMessage;

/// <summary>Follower to leader, on behalf of a client.</summary>
internal sealed record AskLeader(long Correlation, LeaseId Id, bool Renew) : LeasePeerMessage(Correlation);

/// <summary>Leader to follower.</summary>
internal sealed record LeaderReplied(long Correlation, LeaseTtl Ttl) : LeasePeerMessage(Correlation);

/// <summary>The receiver is not the leader. The sender retries once it knows the leader.</summary>
internal sealed record LeaderIsElsewhere(long Correlation) : LeasePeerMessage(Correlation);
