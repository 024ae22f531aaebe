using ActorEtcd.Client;
using ActorEtcd.Host.Member.Backup;
using ActorEtcd.Host.Member.Standby;
using ActorEtcd.Members;
using ActorEtcd.Nodes;
using ActorEtcd.Persistence.Journal;

namespace ActorEtcd.Host.Member.Runtime;

/// <summary>What the package ActorEtcd.Server adds to one launch of a node: metrics and client listeners.</summary>
internal interface IClientSurface : IAsyncDisposable
{
    /// <summary>Why no client can connect at present; null if one may.</summary>
    string? ListenerProblem { get; }

    IWalObserver WalObserver { get; }

    ISnapshotFileObserver SnapshotFileObserver { get; }

    /// <summary>Attaches the other metrics, before the node starts.</summary>
    EtcdSettings Instrument(EtcdSettings settings, MemberTable known);

    /// <summary>Opens the listeners.</summary>
    Task ListenAsync(EtcdNode node, ClusterSurvey survey, MemberBackup backup, MemberStandby standby);

    /// <summary>Applies the users that the settings declare, if any, and follows their password files.</summary>
    Task ApplyUsersAsync(CancellationToken stopping);

    /// <summary>Stops accepting connections and lets running requests finish, until the timeout.</summary>
    Task DrainAsync(TimeSpan timeout);
}
