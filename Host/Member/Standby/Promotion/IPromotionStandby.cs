namespace ActorEtcd.Host.Member.Standby.Promotion;

/// <summary>The standby cluster as a promotion uses it. Failures are <see cref="PromotionException"/>s.</summary>
internal interface IPromotionStandby
{
    /// <summary>Tells this standby's fence from that of another, or of a promoted one whose flags were used again.</summary>
    ulong Id { get; }

    /// <summary>The revision that this member has applied.</summary>
    long Revision { get; }

    /// <inheritdoc cref="SourceCalls.HighestRevision"/>
    long HighestSourceRevision { get; }

    bool IsAuthEnabled { get; }

    /// <summary>Why the standby could not accept writes once promoted, or cannot be trusted.</summary>
    IEnumerable<string> Obstacles();

    /// <summary>A linearizable read.</summary>
    Task<PromotionState> ReadAsync(CancellationToken cancellationToken);

    /// <summary>Brings <see cref="HighestSourceRevision"/> up to date, whatever the source's history is.</summary>
    Task ObserveSourceAsync(CancellationToken cancellationToken);

    /// <summary>Starts an attempt, which replaces any other and keeps it recorded. Never repeated, because a late duplicate would revive an aborted attempt.</summary>
    Task BeginAsync(ulong attempt, IReadOnlyList<string> sourceUrls, CancellationToken cancellationToken);

    /// <summary>Records the drain, and forgets the attempts that this one has replaced.</summary>
    Task MarkDrainedAsync(ulong attempt, long revision, CancellationToken cancellationToken);

    /// <summary>
    /// Replaces the attempt by one that is never run, so that it cannot complete but stays recorded. Fails if another one is running, and
    /// does nothing if none is.
    /// </summary>
    Task SupersedeAsync(ulong attempt, ulong successor, CancellationToken cancellationToken);

    /// <summary>Ends the attempt and forgets all, so that their alarms can no longer be lifted.</summary>
    Task AbortAsync(ulong attempt, CancellationToken cancellationToken);

    /// <summary>Makes the standby writable if the attempt is current and the store is at exactly this revision.</summary>
    Task CompleteAsync(ulong attempt, long revision, CancellationToken cancellationToken);

    /// <summary>Makes the standby writable as it is. Returns the leases whose TTL had not been copied.</summary>
    Task<IReadOnlyList<LeaseId>> ForceAsync(ulong attempt, long bumpRevision, CancellationToken cancellationToken);

    /// <summary>Waits until the standby has the source's current revision, and returns it.</summary>
    Task<long> CatchUpAsync(CancellationToken cancellationToken);

    /// <summary>Copies the users, or fails if an attempt is recorded. Only a whole snapshot shows changed passwords.</summary>
    Task CopyUsersAsync(CancellationToken cancellationToken);

    /// <summary>Whether the source proves users, roles and passwords equal. etcd 3.4 hides passwords.</summary>
    Task<bool> HasSourceUsersAsync(CancellationToken cancellationToken);

    /// <summary>Copies every lease from behind the attempt's fence. Returns those whose TTL the source did not reveal.</summary>
    Task<IReadOnlyList<LeaseId>> CopyLeasesAsync(ulong attempt, CancellationToken cancellationToken);

    /// <summary>Copies the prefix quotas, which cannot change behind the fence.</summary>
    Task CopyQuotasAsync(ulong attempt, CancellationToken cancellationToken);

    /// <summary>Returns the revision at which the hashes of both sides are equal, or fails.</summary>
    Task<long> VerifyAsync(CancellationToken cancellationToken);

    /// <summary>Whether the source has compacted beyond the revision.</summary>
    Task<bool> IsSourceCompactedAsync(long revision, CancellationToken cancellationToken);
}
