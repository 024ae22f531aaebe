using ActorEtcd.Log;
using ActorEtcd.Raft.Arbiter;
using ActorEtcd.Raft.Flow;

namespace ActorEtcd.Raft.Health;

/// <summary>What a follower adds to one heartbeat response per interval. No quorum is ever counted from it.</summary>
/// <param name="CanLead">False while it is stopping, recovering or stalled, or while a stage is far behind.</param>
/// <param name="Unreached">The number of voters to which it has no steady link.</param>
/// <param name="FlushTime">See <see cref="DiskMonitor.Worst"/>.</param>
/// <param name="Priority">See <see cref="PriorityClaim"/>.</param>
/// <param name="Received">While it waits for its disk and has room for more, the last entry that it holds in memory; otherwise 0.</param>
internal sealed record FollowerReport(bool CanLead, int Unreached, TimeSpan FlushTime, int Priority, long Received = 0)
{
    /// <summary>Which voters are unreached, as a sum of <see cref="BitOf"/>.</summary>
    public long UnreachedSet { get; init; }

    /// <summary>See <see cref="Detour"/>.</summary>
    public bool ReachesLeaderless { get; init; }

    public ArbiterReport Arbiter { get; init; }

    /// <summary>Null before release 0.8.0.</summary>
    public Window? Window { get; init; }

    /// <summary>See <see cref="FlowState.StageTime"/>.</summary>
    public TimeSpan StageTime { get; init; }

    public static long BitOf(RaftConfiguration configuration, MemberId voter) =>
        configuration.Voters.IndexOf(voter) is >= 0 and < 63 and var position ? 1L << position : 0;
}
