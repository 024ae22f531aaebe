using System.Text;
using ActorEtcd.Apply;
using ActorEtcd.Auth;
using ActorEtcd.Lease;
using ActorEtcd.Log;
using ActorEtcd.Members;
using ActorEtcd.Messages;
using ActorEtcd.Persistence.Serialization;
using ActorEtcd.Store;
using ActorEtcd.V2;

namespace ActorEtcd.Persistence.Bbolt;

/// <summary>
/// The replicated state as the buckets of an etcd database. The records of the store are the values of its <c>key</c>
/// bucket as they are; everything else is a few entries.
/// </summary>
internal static class EtcdExport
{
    /// <summary>The first version whose database says its own version; later ones understand it.</summary>
    private static readonly Version VersionedSince = new(3, 6, 0);

    /// <param name="state">What to write.</param>
    /// <param name="version">The etcd version that this server is compatible with.</param>
    /// <param name="cancellation">Ends the pass over the store's keys.</param>
    public static IReadOnlyList<BboltBucket> Buckets(
        CapturedState state, Version version, CancellationToken cancellation = default)
    {
        // A slow reader must not keep an index in memory that the store has long replaced.
        var view = state.View.WithRecordsOnly(cancellation);
        var members = state.State.Members.Members.Values;
        return
        [
            new(EtcdSchema.Key, Items(view.Records())) { Outline = Items(view.Outline()) },
            new(EtcdSchema.Meta, Meta(state, version)),
            new(EtcdSchema.Lease, InOrder(state.State.Leases.Select(LeaseItem))),
            new(EtcdSchema.Alarm, InOrder(state.State.Alarms.Select(AlarmItem))),
            new(EtcdSchema.Cluster, [Item(EtcdSchema.ClusterVersion, Encoding.UTF8.GetBytes(StorageVersion(version).ToString(3)))]),
            new(EtcdSchema.Members, InOrder(members.Select(MemberItem))),
            new(EtcdSchema.MembersRemoved, InOrder(state.State.Members.Removed.Select(RemovedItem))),
            new(EtcdSchema.Auth, Auth(state.State.Auth)),
            new(EtcdSchema.AuthUsers, InOrder(state.State.Auth.Users.Values.Select(static user => Item(user.Name, AuthStateCodec.Encode(user))))),
            new(EtcdSchema.AuthRoles, InOrder(state.State.Auth.Roles.Values.Select(static role => Item(role.Name, AuthStateCodec.Encode(role))))),
            .. Quotas(state.State),
            .. Declarations(state.State.Auth),
            .. Manifest(state),
        ];
    }

    /// <summary>
    /// The storage version to write. It is at most 3.6, because the export uses nothing newer and etcd refuses a later version than its
    /// own.
    /// </summary>
    public static Version StorageVersion(Version version)
    {
        var minor = new Version(version.Major, version.Minor, 0);
        return minor < VersionedSince ? minor : VersionedSince;
    }

    private static IEnumerable<BboltItem> Items(IEnumerable<StoreRecord> records) => records.Select(
        static record => new BboltItem(EtcdSchema.RevisionKey(record.Revision, record.IsTombstone), record.Record));

    private static BboltBucket[] Quotas(ReplicatedState state)
        => state.Quotas.IsEmpty ? [] : [new(EtcdSchema.Quotas, [Item(EtcdSchema.Quotas, QuotaCodec.Encode(state.Quotas))])];

    private static BboltBucket[] Declarations(AuthState auth) => auth.Declarations.IsEmpty
        ? []
        : [new(EtcdSchema.Declarations, [Item(EtcdSchema.Declarations, auth.Declarations.ToArray())])];

    private static BboltBucket[] Manifest(CapturedState state)
    {
        var (view, replicated, group) = state;
        if (state.Terms is null && group.Epoch.IsNone)
        {
            return [];
        }

        // The terms tell a recovery that this file has every write of that log, but it lacks the v2 keys.
        var hasV2Data = replicated.V2.Sum.Digest != V2State.Initial.Sum.Digest;
        var head = ReplicatedStateCodec.Encode(new(replicated.Members, [], []) { Standby = replicated.Standby });
        var store = StoreManifest.Empty with { Revision = view.Revision };
        var manifest = new CheckpointManifest(view.AppliedIndex, view.AppliedTerm, group, store, head)
        {
            Terms = hasV2Data ? null : state.Terms?.Before(view.AppliedIndex + 1),
        };
        return [new(EtcdSchema.Manifest, [Item(EtcdSchema.Manifest, CheckpointManifestCodec.Encode(manifest))])];
    }

    private static BboltItem[] Meta(CapturedState state, Version version)
    {
        var view = state.View;
        var items = new List<BboltItem> { Item(EtcdSchema.ConfState, EtcdJson.Of(state.Configuration)) };
        if (view.AppliedIndex > 0)
        {
            items.Add(Item(EtcdSchema.ConsistentIndex, EtcdSchema.BigEndian((ulong)view.AppliedIndex)));
            items.Add(Item(EtcdSchema.Term, EtcdSchema.BigEndian((ulong)view.AppliedTerm)));
        }

        if (view.CompactRevision >= 0)
        {
            // Only what the compaction keeps is written, so it is finished as well as scheduled.
            var compacted = EtcdSchema.RevisionKey(new Revision(view.CompactRevision, 0), isTombstone: false);
            items.Add(Item(EtcdSchema.FinishedCompaction, compacted));
            items.Add(Item(EtcdSchema.ScheduledCompaction, compacted));
        }

        var storageVersion = StorageVersion(version);
        if (storageVersion >= VersionedSince)
        {
            items.Add(Item(EtcdSchema.StorageVersion, Encoding.UTF8.GetBytes(storageVersion.ToString(3))));
        }

        return InOrder(items);
    }

    // etcd: leasepb.Lease {1 id, 2 ttl, 3 remaining ttl} below the id in big endian.
    // The remaining TTL is left out, because the lease may be renewed after the snapshot.
    private static BboltItem LeaseItem(LeaseRecord lease) => new(
        EtcdSchema.BigEndian((ulong)lease.Id.Value),
        ReplicatedStateCodec.EncodeLease(lease with { RemainingTtlSeconds = 0 }));

    // etcd: etcdserverpb.AlarmMember {1 member, 2 alarm} as a key without a value.
    private static BboltItem AlarmItem(AlarmMember alarm) => new(ReplicatedStateCodec.EncodeAlarm(alarm), default);

    // "authEnabled" sorts before "authRevision". etcd writes it when auth is first enabled.
    private static BboltItem[] Auth(AuthState auth) =>
    [
        Item(EtcdSchema.AuthEnabled, [(byte)(auth.IsEnabled ? 1 : 0)]),
        Item(EtcdSchema.AuthRevision, EtcdSchema.BigEndian(auth.Revision)),
    ];

    // etcd: the id as the key, the word as the value (schema/membership.go).
    private static BboltItem RemovedItem(MemberId id) => Item(id.ToString(), Encoding.UTF8.GetBytes("removed"));

    private static BboltItem MemberItem(Member member) => Item(member.Id.ToString(), EtcdJson.Of(member));

    private static BboltItem Item(string key, byte[] value) => new(Encoding.UTF8.GetBytes(key), value);

    private static BboltItem[] InOrder(IEnumerable<BboltItem> items)
    {
        var sorted = items.ToArray();
        Array.Sort(sorted, static (left, right) => left.Key.Span.SequenceCompareTo(right.Key.Span));
        return sorted;
    }
}
