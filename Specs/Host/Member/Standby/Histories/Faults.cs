namespace ActorEtcd.Specs.Host.Member.Standby.Histories;

/// <summary>What may happen in a history. Each seed enables about half, so that no kind hides the others.</summary>
[Flags]
internal enum Faults
{
    None = 0,
    Outages = 1,
    Restarts = 1 << 1,
    LeaderChanges = 1 << 2,
    ClockSteps = 1 << 3,
    CutTransfers = 1 << 4,
    SlowTransfers = 1 << 5,
    Compactions = 1 << 6,
    Restores = 1 << 7,
    Disarms = 1 << 8,
    ExpiredTokens = 1 << 9,
    Promotions = 1 << 10,
    ForcedPromotions = 1 << 11,
    SecondStandby = 1 << 12,
    StandbyOfStandby = 1 << 13,
    OnceRestoredSource = 1 << 14,
    FlagOnData = 1 << 15,
    Detachments = 1 << 16,

    /// <summary>Another standby starts from a copy of a standby's directories.</summary>
    CopiedDirectories = 1 << 17,

    /// <summary>Every other revision puts the same value to one key, so a restored source repeats it exactly.</summary>
    Heartbeats = 1 << 18,

    /// <summary>Users, passwords, permissions and the auth setting change. With restores, also back to an equal auth revision.</summary>
    UserChanges = 1 << 19,

    /// <summary>The source refuses a standby's new calls, and goes on serving its open watch.</summary>
    RefusedLogins = 1 << 20,
    SlowDownloads = 1 << 21,
    All = (1 << 22) - 1,
}
