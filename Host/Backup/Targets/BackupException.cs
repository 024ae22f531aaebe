namespace ActorEtcd.Host.Backup.Targets;

/// <summary>The archive cannot be used. The message is meant for the operator.</summary>
internal class BackupException(string message, Exception? cause = null) : Exception(message, cause);

/// <summary>The same request may succeed soon: the connection broke or stalled, or the server is busy.</summary>
internal sealed class TransientBackupException(string message, Exception? cause = null) : BackupException(message, cause);

/// <summary>The object exists, but cannot be read until it is restored from cold storage.</summary>
internal sealed class ColdObjectException(string name, Exception? cause = null) : BackupException(MessageFor(name), cause)
{
    public static string MessageFor(string name) =>
        $"{name} is in cold storage; restore the backup's objects with 'aws s3api restore-object', and exclude them from the bucket's archiving rules";
}

/// <summary>The target keeps the object, because of a lock or because the credentials may not delete.</summary>
internal sealed class DeleteRefusedException(string message, Exception? cause = null) : BackupException(message, cause);
