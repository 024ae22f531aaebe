namespace ActorEtcd.Host.Tools.Recovery.Planning;

/// <summary>
/// Recommends the candidate that is ahead of all others, unless it may be a copy. It never takes the next one:
/// a cluster that has moved looks like a copy too, and the timeline that it left lacks all writes since.
/// </summary>
internal static class Recommendation
{
    /// <param name="all">The sources that are not superseded.</param>
    public static SourceFacts? Among(IEnumerable<SourceFacts> candidates, SourceFacts[] all)
    {
        var rivals = candidates.Where(static one => one is { IsComplete: true, Origin: not { IsCopy: true } }).ToList();
        var best = rivals.Find(one => rivals.All(other => one.Covers(other) || IsAhead(one, other)));
        return best is { Incident: null } && !IsStranger(best, all) ? best : null;
    }

    // A leader that lost its quorum can have the highest revision through writes that nobody acknowledged.
    private static bool IsAhead(SourceFacts one, SourceFacts other)
    {
        // Equal flags give a standby the id of its source, but it counts its own terms.
        var isLater = (one.Log.ClusterId, one.IsStandby) == (other.Log.ClusterId, other.IsStandby)
            && (one.Log.LastTerm, one.Log.LastIndex).CompareTo((other.Log.LastTerm, other.Log.LastIndex)) > 0;
        return !one.Log.HasForkedFrom(other.Log)
            && (isLater ? one.Revision >= other.CommittedRevision : one.CommittedRevision > other.Revision);
    }

    // An undeclared copy is a billion revisions ahead, and an unrelated cluster may share the backup URL.
    private static bool IsStranger(SourceFacts one, SourceFacts[] all) => !one.Addresses.IsEmpty
        && !all.Any(named => named.Kind == SourceKind.Directory && one.Covers(named))
        && all.Where(other => !other.Addresses.IsEmpty && !other.Addresses.Intersect(one.Addresses).Any())
            .Any(other => !ExplainsOtherAddresses(one, other));

    private static bool ExplainsOtherAddresses(SourceFacts one, SourceFacts other)
        => one.Follows(other) || other.Follows(one) || (one.Origin?.Replaced ?? []).Any(log =>
            log.ClusterId == other.Log.ClusterId || (other.IsStandby && log.ClusterId == other.ReportedClusterId));
}
