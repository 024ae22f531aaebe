namespace ActorEtcd.Specs.Simulation.Cluster;

/// <summary>Bugs that other implementations have had, planted around the actors to see whether they would be found.</summary>
internal enum SimBug
{
    None,

    /// <summary>A candidate that hears of its term's leader forgets that it has voted in that term.</summary>
    VoteForgotten,

    /// <summary>A leader commits what a majority holds although it is of an older term.</summary>
    OlderTermCommitted,

    /// <summary>The journal says that an event is durable before it is.</summary>
    AckBeforeFlush,

    /// <summary>A follower takes every append for the end of its leader's log, and cuts off what it has beyond it.</summary>
    TruncationBelowCommit,

    /// <summary>The response to an earlier read index is taken for that of a later one.</summary>
    StaleReadIndex,

    /// <summary>The revoke of an expired lease is not void in another leader's term.</summary>
    LeaseExpiredByDeposed,

    /// <summary>The events of one revision reach watchers in two responses.</summary>
    WatchBatchSplit,

    /// <summary>A checkpoint names an older index than its state has.</summary>
    AppliedTwice,

    /// <summary>The events of a published batch do not reach the watchers.</summary>
    WatchEventLost,

    /// <summary>A crash of the machine forgets the last vote.</summary>
    VoteNotFlushed,

    /// <summary>A member that believes it is leader serves linearizable reads without confirming a quorum.</summary>
    ReadWithoutRound,

    /// <summary>A renewed lease expires at its original deadline.</summary>
    RenewalForgotten,

    /// <summary>An alarm for space is not heeded when commands are applied.</summary>
    AlarmForgotten,

    /// <summary>A command is judged by newer users and roles than those under which its user was known.</summary>
    AuthRevisionIgnored,

    /// <summary>Members expire v2 nodes using their local clocks.</summary>
    V2ClockOfMember,

    /// <summary>A pending proposal is retried as soon as its term ends, although it may still commit.</summary>
    RetriedEarly,

    /// <summary>A write is proposed again although its caller has left.</summary>
    CallerForgotten,

    /// <summary>A restarted member serves while it still applies its log.</summary>
    ServedDuringReplay,

    /// <summary>A sole voter serves at its stored commit index, although it has acknowledged later entries.</summary>
    ServedBeforeOwnTail,

    /// <summary>A member with an empty directory serves after two election timeouts, even without a leader.</summary>
    ServedAfterTimer,

    /// <summary>A member serves during log recovery.</summary>
    ServedDuringRecovery,

    /// <summary>A peer takes any process that claims a member's id for that member.</summary>
    AnyProcessAdmitted,

    /// <summary>A change that passed the strict check is made although the voters have changed since.</summary>
    CheckOutlivesList,

    /// <summary>The leader announces entries that it has only in memory.</summary>
    UnstoredAnnounced,

    /// <summary>A read index does not cover what the leader has announced.</summary>
    ReadIgnoresAnnouncements,

    /// <summary>A follower ends a lease that the leader still renews.</summary>
    RevokeAnnounced,

    /// <summary>A new leader starts every lease with its whole TTL.</summary>
    LeaseRestarted,

    /// <summary>A new leader starts from a checkpoint that a renewal has cleared.</summary>
    LeaseCheckpointKept,

    /// <summary>An older copy in which the member is the only voter starts whatever its peers respond.</summary>
    ResponsesIgnored,

    /// <summary>The wiped first member of a grown cluster founds another although its peers dial it.</summary>
    CallersIgnored,

    /// <summary>A member takes entries however far its stages are behind.</summary>
    WindowIgnored,

    /// <summary>A member that starts with a smaller heap holds as much of its WAL as with the larger one.</summary>
    WalReadWhole,

    /// <summary>A leader that stops closes its listeners without handing over.</summary>
    ClosedBeforeTransfer,

    /// <summary>An orderly stop ends the node while clients still use it.</summary>
    NodeStoppedBeforeDrain,

    /// <summary>An orderly stop ends the backup before the last write is acknowledged.</summary>
    BackupStoppedBeforeDrain,

    /// <summary>A stop releases the data directory while the journal is open.</summary>
    ReleasedBeforeJournal,

    /// <summary>A watch stream is woken although it is awake.</summary>
    WokenTwice,

    /// <summary>The hub's mailbox gets many messages for each batch.</summary>
    MailboxFlooded,
}
