namespace ActorEtcd.Raft;

/// <summary>
/// Deduplicates forwarded proposals by the latest batch from each recent run of each follower. Several runs are tracked because a batch
/// from an earlier run can arrive after a later run's. Messages are assumed not to outlive <see cref="RunsKept"/> restarts.
/// </summary>
internal sealed class ForwardedBatches
{
    /// <summary>The number of runs remembered per member.</summary>
    public const int RunsKept = 8;

    private const int GapsKept = 8;

    /// <summary>Most recently seen run last.</summary>
    private readonly Dictionary<MemberId, List<Run>> _runs = [];

    /// <summary>Records a batch. Returns false if it, or a later one of the same run, was already accepted.</summary>
    /// <param name="wasOvertaken">This one is known never to have been accepted, and never will be.</param>
    public bool TryTake(MemberId member, long origin, long sequence, out bool wasOvertaken)
    {
        if (!_runs.TryGetValue(member, out var runs))
        {
            _runs.Add(member, runs = []);
        }

        var at = runs.FindLastIndex(known => known.Origin == origin);
        var run = at < 0 ? new Run(origin, 0, []) : runs[at];
        wasOvertaken = sequence < run.Latest && run.Gaps.Any(gap => gap.After < sequence && sequence < gap.Before);
        if (at >= 0 && run.Latest >= sequence)
        {
            return false;
        }

        if (at >= 0 || runs.Count == RunsKept)
        {
            runs.RemoveAt(Math.Max(at, 0));
        }

        var gaps = sequence == run.Latest + 1 ? run.Gaps : [.. run.Gaps.TakeLast(GapsKept - 1), (run.Latest, sequence)];
        runs.Add(new Run(origin, sequence, gaps));
        return true;
    }

    /// <param name="Gaps">The batches skipped last, as when the sender changed to another connection.</param>
    private readonly record struct Run(long Origin, long Latest, (long After, long Before)[] Gaps);
}
