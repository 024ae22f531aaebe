using ActorEtcd.Messages;
using ActorEtcd.Store;

namespace ActorEtcd.Host.Member.Standby;

/// <summary>How one member stands relative to the source.</summary>
/// <param name="State">Null unless the cluster is or was a standby.</param>
/// <param name="IsActive">Whether this member refuses writes as a standby.</param>
/// <param name="SourceRevision">As last polled by this member; 0 if it never has.</param>
/// <param name="Lag">The time since the source last had no revision that this member lacks now.</param>
/// <param name="IsLagKnown">False until this member has caught up once. The lag may be larger until then.</param>
/// <param name="SourceError">Why the last poll failed; otherwise empty.</param>
/// <param name="FollowerError">On the leader, what currently fails; otherwise empty.</param>
/// <param name="UsersWait">On the leader, for how long keys have been held back for the source's users.</param>
internal sealed record StandbyStatus(
    StandbyState? State,
    bool IsActive,
    long Revision,
    long SourceRevision,
    long LagRevisions,
    TimeSpan Lag,
    bool IsLagKnown,
    string SourceError,
    string FollowerError,
    TimeSpan UsersWait,
    HashComparison? LastComparison)
{
    /// <param name="follower">Null on a member without a source.</param>
    public static StandbyStatus Of(StoreView view, bool isActive, LagTracker lag, StandbyFollower? follower)
    {
        var source = lag.SourceRevision;
        return new StandbyStatus(
            view.Standby,
            isActive,
            view.Revision,
            source,
            isActive ? Math.Max(0, source - view.Revision) : 0,
            isActive ? lag.LagAt(follower?.FollowedRevision ?? 0) : TimeSpan.Zero,
            lag.HasBeenLevel,
            follower?.SourceError ?? (isActive ? "this member was started without --standby-of" : string.Empty),
            follower?.FollowerError ?? string.Empty,
            follower?.Users.UsersWait ?? TimeSpan.Zero,
            follower?.LastComparison);
    }
}

/// <summary>The result of comparing the store with the source's at a revision.</summary>
internal sealed record HashComparison(HashOutcome Outcome, long Revision, string Detail);

internal enum HashOutcome
{
    Equal,
    Different,

    /// <summary>A compaction or the lag prevented the comparison.</summary>
    Inconclusive,
}
