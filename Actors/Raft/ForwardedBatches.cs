namespace ActorEtcd.Raft;

/// <summary>
/// Deduplicates forwarded proposals by the latest batch from each recent launch of each follower. Several launches are tracked because a batch
/// from an earlier launch can arrive after a later launch's. Messages are assumed not to outlive <see cref="LaunchesKept"/> restarts.
/// </summary>
internal sealed class ForwardedBatches
{
    /// <summary>The number of launches remembered per member.</summary>
    public const int LaunchesKept = 8;

    private const int GapsKept = 8;

    /// <summary>Most recently seen launch last.</summary>
    private readonly Dictionary<MemberId, List<Launch>> _launches = [];

    /// <summary>Records a batch. Returns false if it, or a later one of the same launch, was already accepted.</summary>
    /// <param name="wasOvertaken">This one is known never to have been accepted, and never will be.</param>
    public bool TryTake(MemberId member, long origin, long sequence, out bool wasOvertaken)
    {
        if (!_launches.TryGetValue(member, out var launches))
        {
            _launches.Add(member, launches = []);
        }

        var at = launches.FindLastIndex(known => known.Origin == origin);
        var launch = at < 0 ? new Launch(origin, 0, []) : launches[at];
        wasOvertaken = sequence < launch.Latest
            && launch.Gaps.Any(gap => gap.After < sequence && sequence < gap.Before);
        if (at >= 0 && launch.Latest >= sequence)
        {
            return false;
        }

        if (at >= 0 || launches.Count == LaunchesKept)
        {
            launches.RemoveAt(Math.Max(at, 0));
        }

        var gaps = sequence == launch.Latest + 1
            ? launch.Gaps
            : [.. launch.Gaps.TakeLast(GapsKept - 1), (launch.Latest, sequence)];
        launches.Add(new Launch(origin, sequence, gaps));
        return true;
    }

    /// <param name="Gaps">The batches skipped last, as when the sender changed to another connection.</param>
    private readonly record struct Launch(long Origin, long Latest, (long After, long Before)[] Gaps);
}
