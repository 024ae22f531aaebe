namespace ActorEtcd.TestKit;

/// <summary>The faults of <see cref="EtcdCluster.RunFaultsAsync"/>, and the test's checks between them.</summary>
public sealed class EtcdFaultSchedule
{
    private static readonly IReadOnlyList<EtcdFault> All =
        [.. DocumentedFailure.All.Select(static failure => failure.Fault).Distinct()];

    /// <summary>The number of faults; by default one of each kind, or 5 if <see cref="Faults"/> is set.</summary>
    public int Rounds
    {
        get => GivenRounds ?? (HasDefaultFaults ? All.Count : 5);
        init => GivenRounds = value;
    }

    /// <summary>The kinds of faults. Each occurs once before any is repeated.</summary>
    /// <remarks>
    /// The default causes every documented failure, beginning with those that find the most bugs. Its first pause hits
    /// the holder of a lock, if there is one, and its first partition the store's leader, or else an instance that
    /// persists events. The history is compacted while its first kill lasts.
    /// </remarks>
    public IReadOnlyList<EtcdFault> Faults { get; init; } = All;

    /// <summary>
    /// Chooses the instances that a fault hits, such as that of <see cref="EtcdCluster.HolderAsync"/>. If it returns
    /// none, the schedule chooses.
    /// </summary>
    public Func<EtcdFault, Task<EtcdMember[]>>? Victims { get; init; }

    /// <summary>Takes the instances that a fault has hit, which lasts until this completes.</summary>
    /// <remarks>
    /// Without it, a fault lasts 15 s, and one that hits all instances or a node a few seconds. One of the persistence
    /// plug-in waits up to 30 s for the actors' next snapshots. The default schedule's first partition outlasts its
    /// victims' timeouts. Unless <see cref="Faults"/> is set, this is only called for a kill, a stop, a pause, a
    /// partition and a wipe.
    /// </remarks>
    public Func<EtcdMember[], Task>? DuringFault { get; init; }

    /// <summary>Runs after each fault, once all instances run and the store serves them.</summary>
    /// <remarks>An instance that exits meanwhile, as when it learns that it was downed, is started again.</remarks>
    public Func<Task>? AfterFault { get; init; }

    internal bool HasDefaultFaults => ReferenceEquals(Faults, All);

    private int? GivenRounds { get; init; }
}
