namespace ActorEtcd.Host.Tools.Recovery.Planning;

/// <summary>
/// Recommends the candidate with the highest revision, unless it may be a copy. It never falls back to the next one:
/// a cluster that has moved looks like a copy too, and the timeline that it left lacks all writes since.
/// </summary>
internal static class Recommendation
{
    /// <param name="all">The sources that are not superseded.</param>
    public static SourceFacts? Among(IEnumerable<SourceFacts> candidates, SourceFacts[] all)
    {
        var rivals = candidates.Where(static one => one is { IsComplete: true, Origin: not { IsCopy: true } }).ToList();
        var best = rivals.Where(one => !rivals.Exists(other => IsDeposed(one, other))).MaxBy(one => one.Revision);
        var isClear = best is { Incident: null }
            && !rivals.Exists(other => best.Log.HasForkedFrom(other.Log))
            && !rivals.Exists(other => IsTied(best, other))
            && !IsStranger(best, all);
        return isClear ? best : null;
    }

    // Changes of users and leases make no revision, so either may have the later ones.
    private static bool IsTied(SourceFacts one, SourceFacts other)
        => one.Revision == other.Revision && !one.Covers(other) && !IsDeposed(other, one);

    // A leader that lost its quorum can have the highest revision through writes that nobody acknowledged.
    private static bool IsDeposed(SourceFacts one, SourceFacts by) => by.Log.ClusterId == one.Log.ClusterId
        && by.Log.LastTerm > one.Log.LastTerm
        && by.Revision >= one.CommittedRevision
        && !by.Log.HasForkedFrom(one.Log);

    // An undeclared copy is a billion revisions ahead, and an unrelated cluster may share the backup URL.
    private static bool IsStranger(SourceFacts one, SourceFacts[] all) => !one.Addresses.IsEmpty
        && !all.Any(named => named.Kind == SourceKind.Directory && one.Covers(named))
        && all.Where(other => !other.Addresses.IsEmpty && !other.Addresses.Intersect(one.Addresses).Any())
            .Any(other => one.Origin?.Replaced.Any(log => log.ClusterId == other.Log.ClusterId) != true);
}
