using ActorEtcd.Host.Backup.Reading;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Tools.Restore;

namespace ActorEtcd.Host.Tools.Utl.Backup;

/// <summary>The timelines at a URL, as a command chooses among them and waits for them.</summary>
internal interface ITimelineSource
{
    /// <summary>The value of <c>--timeline</c>; null without the flag.</summary>
    string? TimelineName { get; }

    RestoreProgress Progress { get; }

    /// <exception cref="CtlException">The URL holds no readable timeline.</exception>
    Task<BackupCatalog> ReadCatalogAsync();

    /// <summary>Waits a moment for uploads; false if the time for that, counted from a timestamp, is over.</summary>
    Task<bool> PauseAsync(long start);
}
