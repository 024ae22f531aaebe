namespace ActorEtcd.Host.Api.Backends;

/// <summary>How full the store is, for writers that stop before its quota.</summary>
internal interface IStoreSpace
{
    /// <summary>The bytes in use, including history, and the quota. Each is 0 if the store does not report it.</summary>
    Task<(long Used, long Quota)> SizeAsync(CancellationToken cancellationToken);

    /// <summary>Compacts a part of the history, if the store is configured to do that near its quota.</summary>
    /// <returns>False if compaction cannot free any more space.</returns>
    Task<bool> TryCompactAsync(CancellationToken cancellationToken);
}
