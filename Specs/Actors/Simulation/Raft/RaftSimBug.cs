namespace ActorEtcd.Specs.Actors.Simulation.Raft;

/// <summary>Bugs that other implementations have had, planted around the core.</summary>
public enum RaftSimBug
{
    None,

    /// <summary>A change of the group is proposed although the one before is not in force yet.</summary>
    OverlappingChanges,

    /// <summary>A member forgets in a crash which entries were committed, and campaigns by an old configuration.</summary>
    CommitForgotten,

    /// <summary>A member that lost its log goes on as if it had never had one.</summary>
    LostLogIgnored,

    /// <summary>The incarnation of a wiped or rolled-back member is not checked.</summary>
    IncarnationsIgnored,

    /// <summary>A follower does not notice that it lacks entries which it acknowledged.</summary>
    MatchIndexIgnored,

    /// <summary>A member votes right after its start, whatever logs its peers have.</summary>
    NoStartupGuard,

    /// <summary>A member keeps its incarnation when its cluster grows from one voter.</summary>
    GrowthUnmarked,

    /// <summary>A recovering member votes by its own log, and not by the best that was reported.</summary>
    FloorIgnored,

    /// <summary>A recovering member does not ask the voters of a change that is under way.</summary>
    PendingChangeIgnored,

    /// <summary>Members do not compare the terms of their logs.</summary>
    HistoriesUncompared,

    /// <summary>A message without a log summary is taken to be of the receiver's history.</summary>
    MatchedTermIgnored,

    /// <summary>The leader gets no reports from its followers.</summary>
    ReportsIgnored,

    /// <summary>Entries that a follower holds only in memory count towards the quorum.</summary>
    ReceivedCountsAsStored,

    /// <summary>A leader with a slow disk leaves, however slow the other disks are.</summary>
    DisksUncompared,

    /// <summary>A member claims its priority as soon as it is back.</summary>
    PriorityClaimedAtOnce,

    /// <summary>The leader announces entries that it has only in memory.</summary>
    UnstoredAnnounced,

    /// <summary>A read index does not cover what the leader has announced.</summary>
    ReadIgnoresAnnouncements,

    /// <summary>A member's epoch is that of its applied configuration.</summary>
    AppliedEpochUsed,

    /// <summary>A leader opens the record before its epoch is committed.</summary>
    OpenedBeforeCommit,

    /// <summary>A member claims an epoch that it has only in memory.</summary>
    UnflushedEpochClaimed,

    /// <summary>A member claims a record of a later epoch than its own.</summary>
    LaterRecordIgnored,

    /// <summary>A missing record is taken for an open one.</summary>
    MissingRecordIsOpen,

    /// <summary>A new record can be claimed at once.</summary>
    RecordCreatedOpen,

    /// <summary>A swap does not compare the record.</summary>
    SwapUnconditional,

    /// <summary>A member keeps its epoch although its log removes it.</summary>
    PendingRemovalIgnored,

    /// <summary>A member that is not the holder reports to its recovering peer.</summary>
    StalePeerVouches,

    /// <summary>It does so once its log drops the arbiter, although that is not committed.</summary>
    PendingDropVouches,
}
