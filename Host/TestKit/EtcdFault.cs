namespace ActorEtcd.TestKit;

/// <summary>What <see cref="EtcdCluster.RunFaultsAsync"/> does to an instance.</summary>
public enum EtcdFault
{
    /// <summary>See <see cref="EtcdMember.KillAsync"/>.</summary>
    Kill,

    /// <summary>See <see cref="EtcdMember.StopAsync"/>.</summary>
    Stop,

    /// <summary>See <see cref="EtcdMember.Pause"/>.</summary>
    Pause,

    /// <summary>See <see cref="EtcdCluster.Partition"/>.</summary>
    Partition,

    /// <summary>See <see cref="EtcdMember.WipeAsync"/>. Only a kill for a client, or below three members.</summary>
    Wipe,

    /// <summary>See <see cref="EtcdCluster.Cut"/>. It hits two instances.</summary>
    Cut,

    /// <summary>See <see cref="EtcdMember.DropReplies"/>. It hits all instances.</summary>
    DropReplies,

    /// <summary>See <see cref="EtcdMember.CancelWatches"/>. It hits all instances.</summary>
    CancelWatches,

    /// <summary>See <see cref="EtcdCluster.Delay"/>. It adds 50 ms to all links, so that requests overlap.</summary>
    Delay,

    /// <summary>
    /// Compacts all history for 3 s, unless the members' settings keep it. Watches end with
    /// <see cref="EtcdError.Compacted"/>, and the old revisions stay lost to the instances. The test's own code can
    /// read them again afterwards.
    /// </summary>
    Compact,

    /// <summary>Like <see cref="CancelWatches"/>, with <see cref="EtcdError.WatchCanceled"/>.</summary>
    FailWatches,

    /// <summary>
    /// Half of all requests fail with a transient error. Some writes whose outcome is unknown are applied later, before
    /// the instance's next write.
    /// </summary>
    FailRequests,

    /// <summary>Puts, new leases, events and snapshots fail with <see cref="EtcdError.NoSpace"/>.</summary>
    FillStore,

    /// <summary>
    /// A member's requests throw <see cref="Client.NodeFailedException"/>. Its application may restart the node, or
    /// crash. If it does neither, it is restarted.
    /// </summary>
    FailNode,

    /// <summary>
    /// Each persistent actor's next event, its snapshots and its deletions take effect, and then fail with a timeout.
    /// Its first recovery fails too.
    /// </summary>
    FailPersists,

    /// <summary>Snapshots are refused. Each actor that saves one then fails to persist, and has to recover.</summary>
    FailSnapshots,

    /// <summary>Like <see cref="FailSnapshots"/>, but a snapshot succeeds after a second.</summary>
    DelaySnapshots,

    /// <summary>The event after a snapshot is refused, so its actor recovers from the snapshot alone.</summary>
    RecoverFromSnapshots,

    /// <summary>Like <see cref="FailSnapshots"/>, for the deletions of events and snapshots.</summary>
    FailDeletions,
}
