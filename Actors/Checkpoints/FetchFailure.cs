namespace ActorEtcd.Checkpoints;

/// <summary>Why a follower could not fetch a checkpoint.</summary>
internal enum FetchFailure
{
    /// <summary>The follower's data volume is too full.</summary>
    NoSpace,

    /// <summary>The follower could not write for another reason.</summary>
    Disk,

    /// <summary>Nothing arrived from the leader.</summary>
    Timeout,

    /// <summary>The leader no longer has a segment.</summary>
    Unavailable,

    /// <summary>A segment differs from the manifest.</summary>
    Corrupt,
}
