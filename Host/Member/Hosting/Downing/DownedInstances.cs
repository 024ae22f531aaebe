using System.Globalization;
using ActorEtcd.Client;
using ActorEtcd.Concurrency;
using ActorEtcd.Host.Member.Api;
using ActorEtcd.Host.Member.Embedding;
using ActorEtcd.Messages;
using Akka.Actor;
using Akka.Cluster;
using Akka.Coordination;

namespace ActorEtcd.Host.Member.Hosting.Downing;

/// <summary>Records in the store which instances the split brain resolver has downed. Thread-safe.</summary>
/// <remarks>
/// The <see cref="DowningActor"/> records before it downs, and a recorded instance can acquire no lease. An outsider may
/// run Akka's resolver with our lease, and reads no records. So its downing also takes that lease's key for a while.
/// </remarks>
internal sealed class DownedInstances : IExtension, INoSerializationVerificationNeeded
{
    private const string LeaseName = $"{DowningReport.Resolver}.lease-majority.lease-name";

    /// <summary>Well below the default limit of a transaction.</summary>
    private const int RecordsPerRequest = 32;

    /// <summary>The owner of the resolver's lease after the downing of an outsider, which reads no records.</summary>
    private const string NoOwner = "(an outsider was downed)";

    private static readonly TimeSpan ReportRetention = TimeSpan.FromHours(1);
    private static readonly TimeSpan Retention = TimeSpan.FromDays(1);
    private static readonly TimeSpan AkkaReleaseAfter = TimeSpan.FromSeconds(40);

    private readonly Etcd _etcd;
    private readonly string _self;
    private readonly string _leaseKey;

    public DownedInstances(ActorSystem system)
    {
        var (config, self) = (system.Settings.Config, Cluster.Get(system).SelfUniqueAddress);
        var name = config.GetString(LeaseName)?.Trim() is { Length: > 0 } named
            ? named
            : $"{system.Name}-akka-sbr";
        var path = config.GetString(DowningReport.Lease);
        _etcd = Etcd.Get(system);
        _leaseKey = $"{config.GetString($"{EtcdLeaseOptions.Path}.prefix")}{name}";
        (Prefix, _self) = ($"{_leaseKey}/", NameOf(self));
        var resolverLease = LeaseProvider.Get(system).GetLease(name, path, self.Address.HostPort());
        LeaseTimeout = resolverLease.Settings.TimeoutSettings.OperationTimeout;
        (OwnKey, OwnReaderKey) = (DownedKeyOf(_self), ReaderKeyOf(_self));
    }

    public string Prefix { get; }

    /// <summary>Each write of this key asks all instances for a report.</summary>
    public Bytes CallKey => $"{Prefix}call";

    /// <summary>Below it are the entries that say which Akka cluster each instance is in.</summary>
    public string InstancesPrefix => $"{Prefix}instances/";

    public TimeSpan LeaseTimeout { get; }

    /// <summary>The key that exists once this instance is downed.</summary>
    public string OwnKey { get; }

    /// <summary>The key that says that this instance reads the records.</summary>
    public string OwnReaderKey { get; }

    public static bool IsLackOfSpace(Exception? failure)
        => failure is EtcdException { Error: EtcdError.NoSpace or EtcdError.PrefixQuotaExceeded };

    public static string NameOf(UniqueAddress instance)
        => string.Create(CultureInfo.InvariantCulture, $"{instance.Address.HostPort()}#{instance.Uid}");

    public string DownedKeyOf(string instance) => $"{Prefix}downed/{instance}";

    public string ReaderKeyOf(string instance) => $"{Prefix}readers/{instance}";

    public string ReportKeyOf(string instance) => $"{Prefix}reports/{instance}";

    /// <summary>A linearizable read, so it also shows that this instance reaches a quorum.</summary>
    public async Task<(bool IsDowned, string? LeaseOwner)> ProbeAsync()
    {
        var both = new TxnRequest([], [new RangeRequest { Key = OwnKey }, new RangeRequest { Key = _leaseKey }], []);
        var read = await _etcd.RetryingStore.TxnAsync(both, CancellationToken.None).ConfigureAwait(false);
        var found = new EtcdTransactionResult(read.Succeeded, read.Revision, read.Responses).Entries.ToList();
        return (found.Exists(entry => entry.Key == OwnKey), found.Find(entry => entry.Key == _leaseKey));
    }

    /// <summary>The registration lasts a day, so it outlives a pause. Its value is the member ID, or 0.</summary>
    public async Task RegisterAsReaderAsync()
    {
        var member = (await _etcd.NodeIfEmbeddedAsync().ConfigureAwait(false))?.Settings.Raft.Id ?? MemberId.None;
        await _etcd.PutExpiringAsync(OwnReaderKey, $"{member}", Retention).ConfigureAwait(false);
    }

    /// <returns>The revision of the roll call.</returns>
    public Task<long> CallAsync() => _etcd.PutAsync(CallKey, _self);

    public Task ReportAsync(InstanceReport report)
        => _etcd.PutExpiringAsync(ReportKeyOf(_self), report.ToText(), ReportRetention);

    /// <summary>Records a decision, unless it overlooks another one, or Akka's resolver is carrying one out.</summary>
    /// <param name="knownRevision">The revision up to which the decision has taken the records into account.</param>
    public async Task<bool> TryRecordAsync(List<DowningCandidate> victims, long knownRevision)
    {
        var owner = await _etcd.GetAsync(_leaseKey).ConfigureAwait(false);
        var freeAt = owner?.ToString() == NoOwner ? owner.ModRevision : 0;
        var ban = victims.Exists(static one => one.IsOutsider)
            ? await _etcd.GrantExpiringLeaseAsync(AkkaReleaseAfter).ConfigureAwait(false)
            : default;
        var lease = await _etcd.GrantExpiringLeaseAsync(Retention).ConfigureAwait(false);
        var records = EtcdRange.Prefix(DownedKeyOf(string.Empty));
        var instances = victims.Select(static one => one.Name);
        foreach (var some in instances.OrderBy(instance => instance == _self).Chunk(RecordsPerRequest))
        {
            var isCurrent = new Compare(
                CompareResult.Less, CompareTarget.Mod, records.Start, knownRevision + 1, RangeEnd: records.End);
            var guarded = _etcd.Transaction().If(isCurrent).IfUnchanged(_leaseKey, freeAt).IfMissing(OwnKey);
            guarded = ban.IsNone ? guarded : guarded.ThenPut(_leaseKey, NoOwner, ban);
            var result = await some.Aggregate(guarded, (all, one) => all.ThenPut(DownedKeyOf(one), Bytes.Empty, lease))
                .CommitAsync().ConfigureAwait(false);
            if (!result.Succeeded)
            {
                return false;
            }

            (knownRevision, freeAt) = (result.Revision, ban.IsNone ? freeAt : result.Revision);
        }

        return true;
    }
}
