namespace ActorEtcd.Messages;

/// <summary>The stages in the life of a standby cluster. The numbers are stored.</summary>
internal enum StandbyPhase
{
    /// <summary>The first copy is incomplete, so nothing may be read.</summary>
    Loading = 1,
    Following = 2,

    /// <summary>The source is not the continuation of this cluster's data. The data is kept and no longer updated.</summary>
    Diverged = 3,

    /// <summary>Still following, while a promotion fences and drains the source.</summary>
    Promoting = 4,

    /// <summary>An ordinary, writable cluster. Final.</summary>
    Promoted = 5,
}

/// <summary>The replicated state of a cluster that follows another one, or did so until its promotion.</summary>
internal sealed record StandbyState(StandbyPhase Phase, ulong SourceClusterId)
{
    /// <summary>The attempt of a forced promotion that detaches the standby instead of replacing its source. No other attempt is as large.</summary>
    public const ulong DetachAttempt = ulong.MaxValue;

    /// <summary>Tells this standby from an earlier one with the same flags, and so with the same cluster id.</summary>
    public long Nonce { get; init; }

    /// <summary>The highest Raft term that the source has reported.</summary>
    public long SourceTerm { get; init; }

    /// <summary>Added to this cluster's term in responses, so that clients never see the term fall.</summary>
    public long TermOffset { get; init; }

    /// <summary>The promotion that is in progress or has succeeded; otherwise 0.</summary>
    public ulong Attempt { get; init; }

    /// <summary>What the promotion needs to be continued or undone through another member. Opaque here.</summary>
    public string Note { get; init; } = string.Empty;

    /// <summary>Why the cluster has diverged; otherwise empty.</summary>
    public string Divergence { get; init; } = string.Empty;

    /// <summary>The copy whose records are staged; otherwise 0.</summary>
    public ulong Copy { get; init; }

    /// <summary>The revision of the last staged record.</summary>
    public Revision LastStaged { get; init; }

    public bool IsActive => Phase != StandbyPhase.Promoted;

    /// <summary>Whether the source's changes are accepted.</summary>
    public bool IsFollowing => Phase is StandbyPhase.Loading or StandbyPhase.Following or StandbyPhase.Promoting;

    public bool IsDetached => Attempt == DetachAttempt;

    /// <summary>The source's id, or after a detachment another: the cluster's own, unless equal flags have given both the same.</summary>
    public ulong ReportedClusterId(ulong own) => !IsDetached ? SourceClusterId : own != SourceClusterId ? own : own ^ (ulong)Nonce;
}
