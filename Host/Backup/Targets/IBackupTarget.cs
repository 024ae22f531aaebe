namespace ActorEtcd.Host.Backup.Targets;

/// <summary>
/// A store of immutable objects, whose names are paths with slashes. Thread-safe. It needs no locks and no conditional writes, but a
/// stored object must appear in later reads and listings. Failures are <see cref="BackupException"/>s.
/// </summary>
internal interface IBackupTarget : IDisposable
{
    /// <summary>The URL, for messages.</summary>
    string Location { get; }

    /// <summary>Whether <see cref="ExistsAsync"/> is a system call rather than a request to a service.</summary>
    bool IsLocal { get; }

    /// <summary>Stores the object atomically and durably. It may have been stored even if this fails.</summary>
    Task PutAsync(string name, byte[] content, CancellationToken cancellation);

    /// <returns>Null if there is no such object.</returns>
    /// <exception cref="ColdObjectException">The object is in cold storage.</exception>
    Task<byte[]?> GetAsync(string name, CancellationToken cancellation);

    Task<bool> ExistsAsync(string name, CancellationToken cancellation);

    /// <summary>What is directly in a directory. The names of subdirectories end in a slash.</summary>
    /// <param name="directory">Empty, or ending in a slash.</param>
    Task<IReadOnlyDictionary<string, ListedObject>> ListAsync(string directory, CancellationToken cancellation);

    /// <summary>Deletes the object, if it exists.</summary>
    /// <exception cref="DeleteRefusedException">The object is locked, or the credentials may not delete.</exception>
    Task DeleteAsync(string name, CancellationToken cancellation);
}
