using System.Security.Cryptography;
using System.Text;
using ActorEtcd.Apply;
using ActorEtcd.Auth;
using ActorEtcd.Log;
using ActorEtcd.Messages;
using ActorEtcd.Persistence.Bbolt;
using ActorEtcd.Specs.Actors.Apply;
using ActorEtcd.Specs.Persistence.Support;
using ActorEtcd.Store;

namespace ActorEtcd.Specs.Host.Member.Standby.Histories;

/// <summary>A cluster that a standby can follow: the real state machine, without Raft.</summary>
internal abstract class SimCluster(string name, EventClock clock)
{
    private TaskCompletionSource _changed = new();

    public string Name => name;

    public AppliedStore Data { get; protected set; } = new();

    public StoreView View => Data.Store.View;

    public AuthState Auth => Data.Applier.Auth;

    public UsersTimeline Timeline { get; } = new();

    public abstract ulong ClusterId { get; }

    public abstract long Term { get; }

    /// <summary>The revision of the keyless record that etcd's restore with a bump leaves; 0 if there is none.</summary>
    public virtual long Marker => 0;

    /// <summary>Behaves like etcd 3.4: a compaction drops the deletes of its own revision, that revision cannot be hashed by its number, and there is no auth status.</summary>
    public bool IsOld { get; init; }

    /// <summary>That of the member that responds. An old cluster that reports 3.5 is in a rolling upgrade, and still has members of 3.4.</summary>
    public string MemberVersion { get; init; } = "3.7.0";

    /// <summary>Whether a proxy in front of it refuses the services that etcd lacks.</summary>
    public bool IsBehindProxy { get; init; }

    public bool IsUp { get; private set; } = true;

    /// <summary>Rises whenever all connections are lost.</summary>
    public int Connections { get; private set; }

    /// <summary>Rises whenever all tokens expire.</summary>
    public int Tokens { get; set; }

    /// <summary>How often its alarms were removed by someone who did not raise them.</summary>
    public int Disarms { get; protected set; }

    public bool IsFenced => Data.Applier.Alarms.Any(static alarm => alarm.Alarm == AlarmType.Corrupt);

    /// <summary>Completes at the next change of data or connections.</summary>
    public Task Changed => _changed.Task;

    public virtual string KeysText => Truth.Describe(View.Revision, Truth.KeysOf(View));

    public virtual string LeasesText
        => Truth.Describe(Data.Applier.Leases.Records.Select(static lease => KeyValuePair.Create(lease.Id.Value, lease.TtlSeconds)).OrderBy(static lease => lease.Key));

    /// <summary>The state as an etcd database, followed by its SHA-256.</summary>
    public static byte[] Export(CapturedState state, IEnumerable<StoreRecord> records, long marker)
    {
        var items = records.Select(static record => (record.Revision, Item: new BboltItem(EtcdSchema.RevisionKey(record.Revision, record.IsTombstone), record.Record))).ToList();
        if (marker > 0)
        {
            items.Add((new Revision(marker, 0), new BboltItem(EtcdSchema.RevisionKey(new Revision(marker, 0), isTombstone: false), default)));
        }

        var keys = new BboltBucket(EtcdSchema.Key, [.. items.OrderBy(static item => item.Revision).Select(static item => item.Item)]);
        using var file = new MemoryStream();
        BboltWriter.Plan(EtcdExport.Buckets(state, new Version(3, 4, 0)).Select(bucket => bucket.Name == EtcdSchema.Key ? keys : bucket)).WriteTo(file);
        file.Write(SHA256.HashData(file.ToArray()));
        return file.ToArray();
    }

    public EtcdError Apply(RaftCommand command)
    {
        var error = ApplyAsRoot(command);
        Notify();
        return error;
    }

    public void SetUp(bool isUp)
    {
        IsUp = isUp;
        DropConnections();
    }

    public void DropConnections()
    {
        Connections++;
        Notify();
    }

    public void CountDisarm() => Disarms++;

    public void Disarm()
    {
        CountDisarm();
        foreach (var alarm in Data.Applier.Alarms)
        {
            Apply(new AlarmRequest(AlarmAction.Deactivate, alarm.Member, alarm.Alarm));
        }
    }

    public bool Keeps(StoreRecord record) => !(IsOld && record.IsTombstone && record.Revision.Main <= View.CompactRevision);

    public CapturedState Capture() => new(View, Data.Applier.CaptureState(), RaftConfiguration.Empty);

    public byte[] Snapshot() => Export(Capture(), View.Records().Where(Keeps), Marker);

    /// <summary>etcd's <c>HashKV</c>. It takes the marker for a live key without a name, and so never compacts it.</summary>
    public uint Hash(long revision)
    {
        if (Marker == 0)
        {
            return View.HashKv(revision).Hash;
        }

        var live = Truth.KeysOf(View, revision);
        var hashed = View.Records()
            .Where(record => record.Revision.Main <= revision && (record.Revision.Main > View.CompactRevision
                || (!record.IsTombstone && live.GetValueOrDefault(Encoding.UTF8.GetString(record.Key)).Modified == record.Revision.Main)))
            .Append(new StoreRecord(new Revision(Marker, 0), ReadOnlyMemory<byte>.Empty, false))
            .OrderBy(static record => record.Revision);
        return Crc32C.Compute([.. "key"u8, .. hashed.SelectMany(static record => EtcdSchema.RevisionKey(record.Revision, record.IsTombstone).Concat(record.Record.ToArray()))]);
    }

    protected EtcdError ApplyAsRoot(RaftCommand command)
    {
        Data.Apply(Data.EntryOf(command, requester: Auth.IsEnabled && command is not StandbyRequest ? new AuthInfo(AuthUser.Root, Auth.Revision) : null));
        return Data.Apply().Outcomes[0].Error;
    }

    private void Notify()
    {
        Timeline.Observe(Auth, View.Revision, clock.Now);
        Interlocked.Exchange(ref _changed, new()).SetResult();
    }
}
