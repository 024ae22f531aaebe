namespace ActorEtcd.Host.Api.Backends;

/// <summary>What a persistent actor asks of the plug-in.</summary>
internal enum PersistenceStep
{
    Recovery,
    Persist,
    Snapshot,

    /// <summary>Of events or of snapshots.</summary>
    Deletion,
}
