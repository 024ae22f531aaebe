namespace ActorEtcd.Messages;

/// <summary>The feature levels that a binary implements. CONTRIBUTING.md explains how to add one.</summary>
/// <param name="Supported">The highest level that the binary implements; it implements all lower levels too.</param>
/// <param name="LevelOf">The level that introduced a command.</param>
internal sealed record FeatureTable(int Supported, Func<RaftCommand, int> LevelOf)
{
    /// <summary>The level of a data directory that has used no later command or format.</summary>
    public const int BaseLevel = 1;

    /// <summary>The level from which the log and checkpoints may name the record of an arbiter.</summary>
    public const int ArbiterLevel = 5;

    /// <summary>The table of this build.</summary>
    public static FeatureTable Current { get; } = new(
        Supported: BumpRequest.Level,
        LevelOf: static command => command switch
        {
            BumpRequest => BumpRequest.Level,
            DeclareUsersRequest => DeclareUsersRequest.Level,
            QuotaRequest or StandbyRequest.Quotas => QuotaRequest.Level,
            StandbyRequest => StandbyRequest.Level,
            _ => BaseLevel,
        })
    {
        Floor = DeclareUsersRequest.Level,
    };

    /// <summary>The level that every peer must support. Stored data and the level in use may be lower.</summary>
    public int Floor { get; init; } = BaseLevel;
}
