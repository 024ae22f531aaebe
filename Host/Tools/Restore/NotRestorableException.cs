using ActorEtcd.Backup;

namespace ActorEtcd.Host.Tools.Restore;

/// <summary>The backup cannot give the requested state.</summary>
internal sealed class NotRestorableException(string message, BackupPoint? lastRestorable) : Exception(message)
{
    /// <summary>The newest state before the requested one that it can give; null if there is none.</summary>
    public BackupPoint? LastRestorable => lastRestorable;
}
