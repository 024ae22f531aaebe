namespace ActorEtcd.Raft;

/// <summary>
/// Deduplicates forwarded proposals by the latest batch from each recent run of each follower. Several runs are tracked because a batch
/// from an earlier run can arrive after a later run's. Messages are assumed not to outlive <see cref="RunsKept"/> restarts.
/// </summary>
internal sealed class ForwardedBatches
{
    /// <summary>The number of runs remembered per member.</summary>
    public const int RunsKept = 8;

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
        var run = at < 0 ? default : runs[at];
        wasOvertaken = run.Gap.After < sequence && sequence < run.Gap.Before;
        if (at >= 0 && run.Latest >= sequence)
        {
            return false;
        }

        if (at >= 0 || runs.Count == RunsKept)
        {
            runs.RemoveAt(Math.Max(at, 0));
        }

        runs.Add(new Run(origin, sequence, sequence == run.Latest + 1 ? run.Gap : (run.Latest, sequence)));
        return true;
    }

    /// <param name="Gap">The batches skipped last, as when the sender changed to another connection.</param>
    private readonly record struct Run(long Origin, long Latest, (long After, long Before) Gap);
}
