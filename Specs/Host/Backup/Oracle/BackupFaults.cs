namespace ActorEtcd.Specs.Host.Backup.Oracle;

/// <summary>What may go wrong in a generated history. Each seed enables a few, so that no fault hides behind the others.</summary>
[Flags]
internal enum BackupFaults
{
    None = 0,
    Outages = 1 << 0,

    /// <summary>Uploads fail before or after they take effect, or are slow.</summary>
    BadTransfers = 1 << 1,
    Restarts = 1 << 2,
    Elections = 1 << 3,

    /// <summary>A member, perhaps the leader, is cut off and applies entries late.</summary>
    Partitions = 1 << 4,
    SlowApplies = 1 << 5,

    /// <summary>The clocks of all members are set forward or back.</summary>
    ClockSteps = 1 << 6,

    /// <summary>The clock of one member is.</summary>
    ClockSkews = 1 << 7,

    /// <summary>Objects are deleted, corrupted or moved to cold storage.</summary>
    LostObjects = 1 << 8,

    /// <summary>The cluster is replaced by an earlier state, with the same id or another.</summary>
    Restores = 1 << 9,
    WrongKeys = 1 << 10,
    SmallFeed = 1 << 11,
    ShortRetention = 1 << 12,
    MissingUrls = 1 << 13,

    /// <summary>A copy of the cluster runs beside it, with the same backup URL.</summary>
    Clones = 1 << 14,

    /// <summary>A follower that stands in for the leader misses entries, which another may archive.</summary>
    LaggingStandIns = 1 << 15,

    /// <summary>The stopped cluster is replaced by a copy of its directories.</summary>
    Rollbacks = 1 << 16,
}
