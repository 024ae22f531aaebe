using System.Collections.Immutable;
using ActorEtcd.Host.Api;
using ActorEtcd.Members;
using ActorEtcd.Messages;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Client;

/// <summary>
/// A base class for decorators: it passes every call to another store. No member calls another, so an override sees only the calls
/// of its own member.
/// </summary>
/// <param name="inner">The store that receives the calls.</param>
public abstract class DelegatingEtcd(IEtcd inner) : IEtcd, ILiveHandle
{
    /// <inheritdoc/>
    public virtual EtcdHealth Health => inner.Health;

    internal IEtcd Inner => inner;

    /// <inheritdoc/>
    public virtual Task<long> PutAsync(Bytes key, Bytes value, LeaseId lease = default, CancellationToken cancellationToken = default)
        => inner.PutAsync(key, value, lease, cancellationToken);

    /// <inheritdoc/>
    public virtual Task<EtcdEntry?> GetAsync(Bytes key, CancellationToken cancellationToken = default)
        => inner.GetAsync(key, cancellationToken);

    /// <inheritdoc/>
    public virtual Task<ImmutableArray<EtcdEntry>> GetPrefixAsync(Bytes prefix, CancellationToken cancellationToken = default)
        => inner.GetPrefixAsync(prefix, cancellationToken);

    /// <inheritdoc/>
    public virtual Task<ImmutableArray<EtcdEntry>> RangeAsync(
        EtcdRange range, long limit = 0, long revision = 0, CancellationToken cancellationToken = default)
        => inner.RangeAsync(range, limit, revision, cancellationToken);

    /// <inheritdoc/>
    public virtual Task<long> CountAsync(EtcdRange range, CancellationToken cancellationToken = default)
        => inner.CountAsync(range, cancellationToken);

    /// <inheritdoc/>
    public virtual Task<bool> DeleteAsync(Bytes key, CancellationToken cancellationToken = default)
        => inner.DeleteAsync(key, cancellationToken);

    /// <inheritdoc/>
    public virtual Task<long> DeleteRangeAsync(EtcdRange range, CancellationToken cancellationToken = default)
        => inner.DeleteRangeAsync(range, cancellationToken);

    /// <inheritdoc/>
    public virtual Task<bool> CompareAndSwapAsync(Bytes key, Bytes? expected, Bytes value, CancellationToken cancellationToken = default)
        => inner.CompareAndSwapAsync(key, expected, value, cancellationToken);

    /// <inheritdoc/>
    public virtual Task<EtcdTransactionResult> CommitAsync(TxnRequest request, CancellationToken cancellationToken = default)
        => inner.CommitAsync(request, cancellationToken);

    /// <inheritdoc/>
    public virtual IAsyncEnumerable<EtcdEvent> WatchAsync(
        EtcdRange range, EtcdWatchOptions? options = null, CancellationToken cancellationToken = default)
        => inner.WatchAsync(range, options, cancellationToken);

    /// <inheritdoc/>
    public virtual IAsyncEnumerable<EtcdUpdate> ListAndWatchAsync(EtcdRange range, CancellationToken cancellationToken = default)
        => inner.ListAndWatchAsync(range, cancellationToken);

    /// <inheritdoc/>
    public virtual Task<IEtcdKeptLease> GrantLeaseAsync(TimeSpan timeToLive, CancellationToken cancellationToken = default)
        => inner.GrantLeaseAsync(timeToLive, cancellationToken);

    /// <inheritdoc/>
    public virtual Task<IEtcdHeldKey> LockAsync(Bytes name, TimeSpan? timeToLive = null, CancellationToken cancellationToken = default)
        => inner.LockAsync(name, timeToLive, cancellationToken);

    /// <inheritdoc/>
    public virtual Task<IEtcdHeldKey> CampaignAsync(
        Bytes name, Bytes value, TimeSpan? timeToLive = null, CancellationToken cancellationToken = default)
        => inner.CampaignAsync(name, value, timeToLive, cancellationToken);

    /// <inheritdoc/>
    public virtual Task<EtcdEntry?> LeaderAsync(Bytes name, CancellationToken cancellationToken = default)
        => inner.LeaderAsync(name, cancellationToken);

    /// <inheritdoc/>
    public virtual IAsyncEnumerable<EtcdEntry?> LeadersAsync(Bytes name, CancellationToken cancellationToken = default)
        => inner.LeadersAsync(name, cancellationToken);

    /// <inheritdoc/>
    public virtual Task<ImmutableArray<Member>> MembersAsync(CancellationToken cancellationToken = default) => inner.MembersAsync(cancellationToken);

    /// <inheritdoc/>
    public virtual Task<string> AddMemberAsync(string name, string peerUrl, bool asLearner = false, CancellationToken cancellationToken = default)
        => inner.AddMemberAsync(name, peerUrl, asLearner, cancellationToken);

    /// <inheritdoc/>
    public virtual Task<bool> RemoveMemberAsync(string member, CancellationToken cancellationToken = default)
        => inner.RemoveMemberAsync(member, cancellationToken);

    /// <inheritdoc/>
    public virtual Task<LeaseId> PutExpiringAsync(
        Bytes key, Bytes value, TimeSpan timeToLive, CancellationToken cancellationToken = default)
        => inner.PutExpiringAsync(key, value, timeToLive, cancellationToken);

    /// <inheritdoc/>
    public virtual Task<LeaseId> GrantExpiringLeaseAsync(
        TimeSpan timeToLive, CancellationToken cancellationToken = default)
        => inner.GrantExpiringLeaseAsync(timeToLive, cancellationToken);

    /// <inheritdoc/>
    public virtual Task<TimeSpan?> TimeToLiveAsync(LeaseId lease, CancellationToken cancellationToken = default)
        => inner.TimeToLiveAsync(lease, cancellationToken);

    /// <inheritdoc/>
    public virtual Task RevokeLeaseAsync(LeaseId lease, CancellationToken cancellationToken = default)
        => inner.RevokeLeaseAsync(lease, cancellationToken);

    /// <inheritdoc/>
    public virtual Task<IEtcdHeldKey?> TryLockAsync(
        Bytes name, TimeSpan? timeToLive = null, CancellationToken cancellationToken = default)
        => inner.TryLockAsync(name, timeToLive, cancellationToken);

    /// <inheritdoc/>
    public virtual Task RestartAsync(CancellationToken cancellationToken = default)
        => inner.RestartAsync(cancellationToken);

    /// <inheritdoc/>
    public virtual Task<string> WaitForNodeFailureAsync(CancellationToken cancellationToken = default)
        => inner.WaitForNodeFailureAsync(cancellationToken);

    /// <inheritdoc/>
    public virtual Task CompactAsync(long revision, CancellationToken cancellationToken = default)
        => inner.CompactAsync(revision, cancellationToken);

    /// <inheritdoc/>
    public virtual Task<EtcdStatus> StatusAsync(CancellationToken cancellationToken = default)
        => inner.StatusAsync(cancellationToken);

    /// <inheritdoc/>
    public virtual Task<long> SaveSnapshotAsync(string path, CancellationToken cancellationToken = default)
        => inner.SaveSnapshotAsync(path, cancellationToken);
}
