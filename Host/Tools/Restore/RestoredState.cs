using ActorEtcd.Apply;
using ActorEtcd.Backup;
using ActorEtcd.Store;

namespace ActorEtcd.Host.Tools.Restore;

/// <summary>The replicated state after the log entry of <paramref name="Point"/>.</summary>
internal sealed record RestoredState(Applier Applier, BackupPoint Point)
{
    /// <summary>Publishes what has been applied.</summary>
    public StoreView Publish() => Applier.Publish(Point.Index, Point.Position.Term).View;
}
