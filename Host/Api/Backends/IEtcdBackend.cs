using System.Collections.Immutable;
using ActorEtcd.Client;
using ActorEtcd.Concurrency;
using ActorEtcd.Members;
using ActorEtcd.Messages;
using ActorEtcd.Watch;

namespace ActorEtcd.Host.Api.Backends;

/// <summary>
/// Where <see cref="Etcd"/> sends its requests: an embedded node or a remote cluster. Failures are <see cref="EtcdException"/>s, with
/// <see cref="EtcdError.Stopped"/> once the actor system has terminated.
/// </summary>
internal interface IEtcdBackend : ILeaseStore, IStoreSpace
{
    /// <summary>The name of the implementation in metrics and traces.</summary>
    string Kind { get; }

    /// <summary>Where requests go at present, for traces.</summary>
    (string Address, int? Port) Server { get; }

    EtcdHealth Health { get; }

    /// <summary>A revision that the cluster has reached, and that includes every completed request; 0 before the first contact.</summary>
    long KnownRevision { get; }

    /// <summary>Runs a range, put, delete or transaction. It is applied at most once.</summary>
    ValueTask<OpResult> ExecuteAsync(RequestOp request, CancellationToken cancellationToken);

    /// <summary>Streams every change exactly once and in order, through outages. Each batch holds whole revisions.</summary>
    /// <param name="range">The keys.</param>
    /// <param name="fromRevision">The first revision; 0 for the one after the first <see cref="KnownRevision"/>.</param>
    /// <param name="withPrevious">Whether events include the previous record.</param>
    /// <param name="cancellationToken">Ends the watch, with or without an exception.</param>
    IAsyncEnumerable<IReadOnlyCollection<WatchEvent>> WatchAsync(
        WatchRange range, long fromRevision, bool withPrevious, CancellationToken cancellationToken);

    /// <returns>The number of keys that have the lease; null if it does not exist.</returns>
    Task<int?> CountKeysAsync(LeaseId lease, CancellationToken cancellationToken);

    /// <returns>The remaining seconds; negative if the lease does not exist.</returns>
    Task<long> TimeToLiveAsync(LeaseId lease, CancellationToken cancellationToken);

    /// <summary>Reads the members. The read is linearizable.</summary>
    Task<ImmutableArray<ActorEtcd.Members.Member>> MembersAsync(CancellationToken cancellationToken);

    /// <returns>The members after the change.</returns>
    Task<ImmutableArray<ActorEtcd.Members.Member>> AddMemberAsync(string peerUrl, bool isLearner, CancellationToken cancellationToken);

    Task RemoveMemberAsync(MemberId id, CancellationToken cancellationToken);

    Task CompactAsync(long revision, CancellationToken cancellationToken);

    Task<EtcdStatus> StatusAsync(CancellationToken cancellationToken);

    /// <summary>Passes on an etcd database with every acknowledged write, and then its SHA-256.</summary>
    /// <param name="write">Must be done with a block when it completes.</param>
    Task SnapshotAsync(Func<ReadOnlyMemory<byte>, Task> write, CancellationToken cancellationToken);
}
