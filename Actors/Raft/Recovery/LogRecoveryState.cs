using ActorEtcd.Dispatch;
using ActorEtcd.Log;

namespace ActorEtcd.Raft.Recovery;

/// <summary>The progress of a <see cref="LogRecovery"/>. Single owner: the Raft state.</summary>
internal sealed class LogRecoveryState(MemberId self, RaftConfiguration group, long context)
{
    public RecoverySurvey Survey { get; } = new(self, group);

    /// <summary>Identifies the current requests, so that responses to earlier ones are ignored.</summary>
    public long Context { get; set; } = context;

    /// <summary>The log that stands in for the lost one in elections; null until the survey has sufficed.</summary>
    public LogEnd? Floor { get; set; }

    /// <summary>The last index that the leader of that term reported. Every entry that this member ever acknowledged is at or before it.</summary>
    public (long Term, long Index) Target { get; set; }

    /// <summary>How far the log matched the leader's at the last check, and since when.</summary>
    public (long Index, TimeSpan Since) Progress { get; set; }

    /// <summary>Set once the member has caught up: the log write that must be durable before the recovery is recorded as complete.</summary>
    public long? FinalWrite { get; set; }

    /// <summary>How often the peers were asked, for logging with backoff.</summary>
    public int Rounds { get; set; }
}

/// <summary>Raft to root: log recovery is complete up to the index, and this member votes again.</summary>
internal sealed record LogRecoveryCompleted(long Index) : INodeMessage;
