using ActorEtcd.Client;
using ActorEtcd.Host.Member.Backup;
using ActorEtcd.Host.Member.Standby;
using ActorEtcd.Members;
using ActorEtcd.Nodes;
using ActorEtcd.Persistence.Journal;

namespace ActorEtcd.Host.Member.Runtime;

/// <summary>What the package ActorEtcd.Server adds to one run of a node: metrics and client listeners.</summary>
internal interface IClientSurface : IAsyncDisposable
{
    /// <summary>Attaches the metrics, before the node and its journal start.</summary>
    EtcdSettings Instrument(EtcdSettings settings, WalServices wal, MemberTable known);

    /// <summary>Opens the listeners.</summary>
    Task ListenAsync(EtcdNode node, ClusterSurvey survey, MemberBackup backup, MemberStandby standby);

    /// <summary>Stops accepting connections and lets running requests finish, until the timeout.</summary>
    Task DrainAsync(TimeSpan timeout);
}
