using ActorEtcd.Apply;

namespace ActorEtcd.Alarms;

/// <summary>Settings of the divergence checks between members.</summary>
internal sealed record HashCheckSettings
{
    /// <summary>Interval between comparisons of the checksum of recent writes.</summary>
    public TimeSpan SumInterval { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>Time between two comparisons of all keys (etcd: <c>--corrupt-check-time</c>); zero for none.</summary>
    public TimeSpan CheckTime { get; init; }

    /// <summary>
    /// Interval between comparisons at the compact revision (etcd: <c>--compact-hash-check-time</c>); zero disables them.
    /// </summary>
    public TimeSpan CompactionCheckTime { get; init; }

    /// <summary>Compare all keys before serving (etcd's feature InitialCorruptCheck).</summary>
    public bool CheckAtStart { get; init; }

    /// <summary>Response timeout. A member that misses it is left out of the comparison.</summary>
    public TimeSpan AnswerWithin { get; init; } = TimeSpan.FromSeconds(5);

    internal DiskSpace Space { get; init; } = new();

    /// <summary>Whether an arbiter would let that voter go on once the log of its only peer is full.</summary>
    internal Func<MemberId, bool> CanContinueAlone { get; init; } = static _ => false;
}
