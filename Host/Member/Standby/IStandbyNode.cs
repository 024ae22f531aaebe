using ActorEtcd.Apply;
using ActorEtcd.Auth;
using ActorEtcd.Members;
using ActorEtcd.Messages;
using ActorEtcd.Store;

namespace ActorEtcd.Host.Member.Standby;

/// <summary>This member's node, as following and promotion use it. Failures are <see cref="EtcdException"/>s.</summary>
internal interface IStandbyNode
{
    StoreView View { get; }

    /// <summary>As applied by this member. Null unless the cluster is or was a standby.</summary>
    StandbyState? Standby => View.Standby;

    AuthState Auth { get; }

    MemberTable Members { get; }

    bool IsLeader { get; }

    long MemoryQuotaBytes { get; }

    /// <summary>Why this node could not accept writes once promoted: alarms, the quota and the disk.</summary>
    IEnumerable<string> Obstacles();

    Task LinearizeAsync(CancellationToken cancellationToken);

    Task<CapturedState> CaptureStateAsync(CancellationToken cancellationToken);

    /// <summary>Completes when this member has applied the command.</summary>
    Task SubmitAsync(StandbyRequest request, CancellationToken cancellationToken);

    /// <summary>Likewise, for the source's record of auth files.</summary>
    Task DeclareAsync(DeclareUsersRequest request, CancellationToken cancellationToken);

    /// <summary>Runs work that reads a whole store or file, which threads that serve requests should not do.</summary>
    Task<T> RunLongAsync<T>(Func<T> work, CancellationToken cancellationToken);
}
