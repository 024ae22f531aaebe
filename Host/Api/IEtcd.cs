using System.Collections.Immutable;
using System.Text.Json.Serialization;
using ActorEtcd.Host.Api;
using ActorEtcd.Members;
using ActorEtcd.Messages;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Client;

/// <summary>
/// The store, for application code that gets it from dependency injection. <see cref="Etcd"/> implements it, and
/// <see cref="DelegatingEtcd"/> is a base class for decorators. Members that later releases add throw by default.
/// </summary>
[JsonConverter(typeof(LiveHandleConverter<IEtcd>))]
public interface IEtcd
{
    /// <inheritdoc cref="Etcd.Health"/>
    EtcdHealth Health { get; }

    /// <inheritdoc cref="Etcd.PutAsync"/>
    Task<long> PutAsync(Bytes key, Bytes value, LeaseId lease = default, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="Etcd.GetAsync"/>
    Task<EtcdEntry?> GetAsync(Bytes key, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="Etcd.GetPrefixAsync"/>
    Task<ImmutableArray<EtcdEntry>> GetPrefixAsync(Bytes prefix, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="Etcd.RangeAsync"/>
    Task<ImmutableArray<EtcdEntry>> RangeAsync(EtcdRange range, long limit = 0, long revision = 0, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="Etcd.CountAsync"/>
    Task<long> CountAsync(EtcdRange range, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="Etcd.DeleteAsync"/>
    Task<bool> DeleteAsync(Bytes key, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="Etcd.DeleteRangeAsync"/>
    Task<long> DeleteRangeAsync(EtcdRange range, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="Etcd.CompareAndSwapAsync"/>
    Task<bool> CompareAndSwapAsync(Bytes key, Bytes? expected, Bytes value, CancellationToken cancellationToken = default);

    /// <summary>Runs a transaction. <see cref="EtcdExtensions.Transaction"/> builds the request and calls this method.</summary>
    /// <inheritdoc cref="EtcdTransaction.CommitAsync" path="/exception"/>
    Task<EtcdTransactionResult> CommitAsync(TxnRequest request, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="Etcd.WatchAsync"/>
    IAsyncEnumerable<EtcdEvent> WatchAsync(EtcdRange range, EtcdWatchOptions? options = null, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="Etcd.ListAndWatchAsync"/>
    IAsyncEnumerable<EtcdUpdate> ListAndWatchAsync(EtcdRange range, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="Etcd.GrantLeaseAsync"/>
    Task<IEtcdKeptLease> GrantLeaseAsync(TimeSpan timeToLive, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="Etcd.LockAsync"/>
    Task<IEtcdHeldKey> LockAsync(Bytes name, TimeSpan? timeToLive = null, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="Etcd.CampaignAsync"/>
    Task<IEtcdHeldKey> CampaignAsync(Bytes name, Bytes value, TimeSpan? timeToLive = null, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="Etcd.LeaderAsync"/>
    Task<EtcdEntry?> LeaderAsync(Bytes name, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="Etcd.LeadersAsync"/>
    IAsyncEnumerable<EtcdEntry?> LeadersAsync(Bytes name, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="Etcd.MembersAsync"/>
    Task<ImmutableArray<Member>> MembersAsync(CancellationToken cancellationToken = default);

    /// <inheritdoc cref="Etcd.AddMemberAsync"/>
    Task<string> AddMemberAsync(string name, string peerUrl, bool asLearner = false, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="Etcd.RemoveMemberAsync"/>
    Task<bool> RemoveMemberAsync(string member, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="Etcd.PutExpiringAsync"/>
    Task<LeaseId> PutExpiringAsync(
        Bytes key, Bytes value, TimeSpan timeToLive, CancellationToken cancellationToken = default)
        => throw Missing(nameof(PutExpiringAsync));

    /// <inheritdoc cref="Etcd.GrantExpiringLeaseAsync"/>
    Task<LeaseId> GrantExpiringLeaseAsync(TimeSpan timeToLive, CancellationToken cancellationToken = default)
        => throw Missing(nameof(GrantExpiringLeaseAsync));

    /// <inheritdoc cref="Etcd.TimeToLiveAsync"/>
    Task<TimeSpan?> TimeToLiveAsync(LeaseId lease, CancellationToken cancellationToken = default)
        => throw Missing(nameof(TimeToLiveAsync));

    /// <inheritdoc cref="Etcd.RevokeLeaseAsync"/>
    Task RevokeLeaseAsync(LeaseId lease, CancellationToken cancellationToken = default)
        => throw Missing(nameof(RevokeLeaseAsync));

    /// <inheritdoc cref="Etcd.TryLockAsync"/>
    Task<IEtcdHeldKey?> TryLockAsync(
        Bytes name, TimeSpan? timeToLive = null, CancellationToken cancellationToken = default)
        => throw Missing(nameof(TryLockAsync));

    /// <inheritdoc cref="Etcd.RestartAsync(CancellationToken)"/>
    Task RestartAsync(CancellationToken cancellationToken = default) => throw Missing(nameof(RestartAsync));

    /// <inheritdoc cref="Etcd.WaitForNodeFailureAsync"/>
    Task<string> WaitForNodeFailureAsync(CancellationToken cancellationToken = default)
        => throw Missing(nameof(WaitForNodeFailureAsync));

    /// <inheritdoc cref="Etcd.CompactAsync"/>
    Task CompactAsync(long revision, CancellationToken cancellationToken = default)
        => throw Missing(nameof(CompactAsync));

    /// <inheritdoc cref="Etcd.StatusAsync"/>
    Task<EtcdStatus> StatusAsync(CancellationToken cancellationToken = default) => throw Missing(nameof(StatusAsync));

    /// <inheritdoc cref="Etcd.SaveSnapshotAsync"/>
    Task<long> SaveSnapshotAsync(string path, CancellationToken cancellationToken = default)
        => throw Missing(nameof(SaveSnapshotAsync));

    private NotSupportedException Missing(string member)
        => new($"{GetType().Name} lacks {member}; implement it, or derive from {nameof(DelegatingEtcd)}");
}
