using ActorEtcd.Log;
using ActorEtcd.Members;

namespace ActorEtcd.Host.Tools.Recovery.Planning;

/// <summary>What a replacement records of its sources, and what that proves to a later recovery.</summary>
internal static class Replacement
{
    // Every header of the backup repeats the origin. What these limits drop costs only a question.
    private const int LogsMax = 8;
    private const int TermsMax = 64;

    public static ClusterOrigin OriginOf(SourceFacts chosen, SourceFacts[] sources, bool isEarlierState)
    {
        var isWhole = chosen.IsComplete && !isEarlierState;
        var seen = sources.Where(IsReplaced)
            .OrderByDescending(source => (IsKept(source), source.Log.LastTerm, source.Log.LastIndex, source.Record))
            .DistinctBy(source => (IsKept(source) ? "" : source.Identity, source.Log.ClusterId, source.Record))
            .Select(source => new ReplacedLog(
                source.Log.ClusterId,
                [.. source.Log.Terms?.Starts.TakeLast(TermsMax) ?? []],
                source.Log.LastIndex,
                IsKept(source),
                source.Record));
        var inherited = (chosen.Origin?.Replaced ?? [])
            .Select(log => log with { IsKept = log.IsKept && chosen.IsComplete });
        return new(IsCopy: false, chosen.Revision, [.. seen.Concat(inherited).Take(LogsMax)]);

        bool IsKept(SourceFacts source) => isWhole && source.Log.Terms is not null && chosen.Covers(source);

        // Unrelated clusters may share a backup URL. They must lose neither their records nor their timelines.
        bool IsReplaced(SourceFacts source) => source.Log.ClusterId != 0
            && (ClustersOf(source).Intersect(ClustersOf(chosen)).Any()
                || chosen.Follows(source)
                || (chosen.Log.ClusterId == 0 && !chosen.Voters.IsEmpty && chosen.Voters.SequenceEqual(source.Voters)));
    }

    /// <summary>
    /// Whether the recovery that made one source has seen all of the other. An original that went on writing has data
    /// that the operator never gave up. And one who names a directory or a snapshot that was given up may want it back.
    /// </summary>
    public static bool Supersedes(this SourceFacts one, SourceFacts other) => (one.Origin?.Replaced ?? [])
        .Where(log => !log.Terms.IsEmpty && (log.IsKept || other.Kind == SourceKind.Timeline))
        .Any(log => OutlineOf(log).Covers(other.Log));

    private static SourceLog OutlineOf(ReplacedLog log)
        => new(log.ClusterId, new TermHistory(log.Terms), log.Terms[^1].Term, log.LastIndex, CommitIndex: 0);

    private static IEnumerable<ulong> ClustersOf(SourceFacts source)
        => (source.Origin?.Replaced ?? []).Select(static log => log.ClusterId).Append(source.Log.ClusterId);
}
