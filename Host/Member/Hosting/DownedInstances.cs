using System.Globalization;
using ActorEtcd.Client;
using ActorEtcd.Concurrency;
using ActorEtcd.Host.Member.Api;
using ActorEtcd.Host.Member.Embedding;
using Akka.Actor;
using Akka.Cluster;
using Akka.Coordination;

namespace ActorEtcd.Host.Member.Hosting;

/// <summary>Records in the store which instances the split brain resolver has downed. Thread-safe.</summary>
/// <remarks>
/// No time for releasing the resolver's lease is right by itself. While it is held, a new Akka leader loses its next
/// decision and downs the healthy side. Once it is free, a side that has lost but decides late, as after a pause, wins
/// too. So the lease is released before the next decision can be due, and a recorded instance can acquire no lease.
/// </remarks>
internal sealed class DownedInstances : INoSerializationVerificationNeeded
{
    private const string LeaseName = $"{DowningReport.Resolver}.lease-majority.lease-name";

    private static readonly TimeSpan Retention = TimeSpan.FromDays(1);

    private readonly Etcd _etcd;
    private readonly TimeProvider _time;
    private readonly string _prefix;
    private readonly TimeSpan _holdFor;
    private readonly Akka.Coordination.Lease _resolverLease;
    private long _downedAt;
    private int _unrecorded;

    public DownedInstances(ActorSystem system, TimeProvider time)
    {
        var (config, self) = (system.Settings.Config, Cluster.Get(system).SelfUniqueAddress);
        var name = config.GetString(LeaseName)?.Trim() is { Length: > 0 } named
            ? named
            : $"{system.Name}-akka-sbr";
        var path = config.GetString(DowningReport.Lease);
        (_etcd, _time) = (Etcd.Get(system), time);
        _prefix = $"{config.GetString($"{EtcdLeaseOptions.Path}.prefix")}{name}/downed/";
        _resolverLease = LeaseProvider.Get(system).GetLease(name, path, self.Address.HostPort());

        // Instances of release 0.3.0 ignore the records, so the lease stays as long as it can do no harm.
        _holdFor = config.GetTimeSpan(DowningReport.StableAfter) / 2;
        OwnKey = KeyOf(self);
    }

    /// <summary>The key that exists once this instance is downed.</summary>
    public string OwnKey { get; }

    /// <summary>Whether this is the resolver's lease, and it is too early to release it.</summary>
    public bool StillNeeds(EtcdLease lease) => lease == _resolverLease
        && (Volatile.Read(ref _unrecorded) > 0 || _time.GetElapsedTime(Volatile.Read(ref _downedAt)) < _holdFor);

    /// <summary>Does nothing without the resolver's lease: a side that has lost may be wrong about the others.</summary>
    public async Task RecordAsync(UniqueAddress instance)
    {
        Volatile.Write(ref _downedAt, _time.GetTimestamp());
        Interlocked.Increment(ref _unrecorded);
        while (_resolverLease.CheckLease())
        {
            try
            {
                await _etcd.PutExpiringAsync(KeyOf(instance), Bytes.Empty, Retention).ConfigureAwait(false);
                break;
            }
            catch (Exception failure) when (BackendStore.IsTransient(failure))
            {
                await _time.DelayAsync(Delays.Retry, CancellationToken.None).ConfigureAwait(false);
            }
            catch (EtcdException)
            {
                // A full store refuses the record. Keeping the lease for good would lose every later decision.
                break;
            }
        }

        Interlocked.Decrement(ref _unrecorded);
    }

    private string KeyOf(UniqueAddress instance)
        => string.Create(CultureInfo.InvariantCulture, $"{_prefix}{instance.Address.HostPort()}#{instance.Uid}");
}
