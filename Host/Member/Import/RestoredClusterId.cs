using ActorEtcd.Apply;

namespace ActorEtcd.Host.Member.Import;

/// <summary>
/// The id of a cluster that starts with data. Raft assumes that members at the same log position have the same state, and every new
/// cluster starts at the same position. With the data in the id, members that start empty or from other data reject each other.
/// Every release must compute the same id for the same state, so that they can restore members of one cluster.
/// </summary>
internal static class RestoredClusterId
{
    /// <param name="emptyClusterId">The id that the same members would have without data.</param>
    /// <param name="applier">The initial state.</param>
    /// <param name="revisionBump">By how much the revision is raised.</param>
    public static ulong Of(ulong emptyClusterId, Applier applier, long revisionBump)
    {
        var view = applier.Store.View;
        ulong[] contents =
        [
            view.HistoryHash, (ulong)view.Revision, (ulong)view.CompactRevision, (ulong)revisionBump, applier.StateDigest, applier.Auth.Revision,
            .. applier.Alarms.Select(static alarm => StateHash.Mix(alarm.Member.Value, (ulong)alarm.Alarm)),

            // Up to 0.8.0 a bump kept the v2 index, which gives another state.
            .. revisionBump > 0 ? [1UL] : Array.Empty<ulong>(),
        ];
        return contents.Aggregate(emptyClusterId, static (id, part) => StateHash.Mix(id, part));
    }
}
