namespace ActorEtcd.TestKit;

/// <summary>A failure that the API or the persistence plug-in documents, and a fault that causes it.</summary>
/// <param name="Name">An <see cref="EtcdError"/>, or the words with which the manual's row or sentence begins.</param>
internal sealed record DocumentedFailure(EtcdFault Fault, string Name)
{
    /// <summary>The default schedule has these faults. A spec compares the list with the manual.</summary>
    public static IReadOnlyList<DocumentedFailure> All { get; } =
    [
        new(EtcdFault.Delay, "The cache may lag"),
        new(EtcdFault.CancelWatches, "Watch | Resumes"),
        new(EtcdFault.DropReplies, nameof(EtcdError.TimeoutDueToConnectionLost)),
        new(EtcdFault.DropReplies, "Write that got no response"),
        new(EtcdFault.DropReplies, "A successful write is durable on a quorum, and stored once"),
        new(EtcdFault.Pause, nameof(EtcdError.LeaseNotFound)),
        new(EtcdFault.Pause, nameof(EtcdError.NotLeader)),
        new(EtcdFault.Pause, "Lock, election, lease"),
        new(EtcdFault.Partition, "The node is [cut off or sick]"),
        new(EtcdFault.Partition, "If the store is unavailable"),
        new(EtcdFault.Kill, "A new process resumes"),
        new(EtcdFault.Stop, nameof(EtcdError.Stopped)),
        new(EtcdFault.Wipe, "The directory is empty or corrupt"),
        new(EtcdFault.Cut, "It moves to the next endpoint"),
        new(EtcdFault.Compact, nameof(EtcdError.Compacted)),
        new(EtcdFault.FailWatches, nameof(EtcdError.WatchCanceled)),
        new(EtcdFault.FailRequests, nameof(EtcdError.NoLeader)),
        new(EtcdFault.FailRequests, nameof(EtcdError.TooManyRequests)),
        new(EtcdFault.FailRequests, nameof(EtcdError.Timeout)),
        new(EtcdFault.FailRequests, nameof(EtcdError.TimeoutDueToLeaderFail)),
        new(EtcdFault.FailRequests, nameof(EtcdError.TimeoutWaitAppliedIndex)),
        new(EtcdFault.FailRequests, "Read, lease grant or revocation"),
        new(EtcdFault.FailRequests, "Write that was not sent"),
        new(EtcdFault.FillStore, nameof(EtcdError.NoSpace)),
        new(EtcdFault.FillStore, "The store is full"),
        new(EtcdFault.FailNode, "The node fails"),
        new(EtcdFault.FailPersists, "A recovery fences the pending writes"),
        new(EtcdFault.FailPersists, "A failed save deletes no snapshot"),
        new(EtcdFault.FailSnapshots, "A failed save deletes no snapshot"),
        new(EtcdFault.DelaySnapshots, "wait for `SaveSnapshotSuccess`"),
        new(EtcdFault.RecoverFromSnapshots, "Events are refused with `NoSpace`"),
        new(EtcdFault.FailDeletions, "Deleted events leave recoveries and queries"),
    ];

    public EtcdError? Error => Enum.TryParse<EtcdError>(Name, out var error) ? error : null;

    public static IEnumerable<EtcdError> ErrorsOf(EtcdFault fault)
        => All.Where(failure => failure.Fault == fault).Select(static failure => failure.Error).OfType<EtcdError>();
}
