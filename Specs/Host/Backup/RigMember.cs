using System.Collections.Concurrent;
using ActorEtcd.Apply;
using ActorEtcd.Backup;
using ActorEtcd.Host.Backup.Format;
using ActorEtcd.Host.Backup.Writing;
using ActorEtcd.Host.Member.Backup;
using ActorEtcd.Log;
using ActorEtcd.Messages;
using ActorEtcd.Specs.Actors.Apply;
using ActorEtcd.Store;
using Microsoft.Extensions.Time.Testing;

namespace ActorEtcd.Specs.Host.Backup;

/// <summary>A real applier, feed and uploader, without Raft or actors.</summary>
internal sealed class RigMember(BackupRig rig, int rank) : IBackupSource
{
    private readonly TargetMarker _marker = new();
    private long _term;

    public AppliedStore Store { get; private set; } = new();

    public ConcurrentQueue<string> Log { get; } = new();

    public ConcurrentQueue<Segment> Corrupt { get; } = new();

    public BackupStatus Status { get; private set; } = null!;

    /// <summary>Null while the member is stopped, or has no backup URL.</summary>
    public BackupUploader? Uploader { get; private set; }

    public BackupFeed Feed { get; private set; } = null!;

    public BackupKey? Key { get; set; } = rig.Key;

    /// <summary>How far this member's time of day is ahead.</summary>
    public TimeSpan Skew { get; set; }

    /// <summary>What the member believes, if it has not heard of a new leader.</summary>
    public (MemberId Leader, long Term)? Belief { get; set; }

    public bool IsDiskFull { get; set; }

    public bool IsForced { get; set; }

    public ulong ClusterId => rig.ClusterId;

    public MemberId Self { get; } = new((ulong)rank + 1);

    public int Rank => rank;

    public string[] Urls { get; set; } = [$"http://member{rank}:2379"];

    public IReadOnlyList<MemberAddress> Addresses =>
        [.. from member in rig.Members from url in member.Urls select new MemberAddress(member.Self.Value, url)];

    public (MemberId Leader, long Term) Leadership => Belief ?? (rig.Leader.Self, rig.Term);

    public int FeatureLevel { get; set; } = 1;

    public long StoreBytes => 0;

    public BackupPosition Position => BackupPositions.Of(Store.Applier, Store.Index, _term);

    public TermHistory Terms =>
        rig.Entries.Take((int)Store.Index).Aggregate(TermHistory.From(0, 0), static (terms, one) => terms.After(one));

    public bool HasLogged(string text) => Log.Any(line => line.Contains(text, StringComparison.Ordinal));

    /// <summary>Starts as from a checkpoint at the applied index: nothing of the previous feed is left.</summary>
    public void Start()
    {
        Feed = new BackupFeed(new OwnClock(rig.Clock, this), rig.FeedBytes);
        Feed.Begin(Position, Terms);
        StartWithReplayedLog();
    }

    /// <summary>Starts from a checkpoint at an index, and applies the rest of the log again, now.</summary>
    public void Restart(long checkpoint)
    {
        (Store, _term) = (new AppliedStore(), 0);
        foreach (var entry in rig.Entries.Take((int)checkpoint))
        {
            Store.Apply(entry);
            _term = entry.Term;
        }

        Store.Applier.Publish(Store.Index, _term);
        Start();
        Reconnect();
    }

    /// <summary>Hears of the present leader, and applies the entries that it has missed.</summary>
    public void Reconnect()
    {
        Belief = null;
        rig.Entries.Skip((int)Store.Index).ToList().ForEach(entry => Apply(entry, sinceAppend: null));
    }

    /// <summary>Catches up without the entries that it has missed. Its uploader keeps running.</summary>
    public void InstallCheckpoint()
    {
        Reconnect();
        Feed.Begin(Position, Terms);
    }

    /// <summary>Starts as from an older checkpoint, so that the feed has the newest entries again.</summary>
    public void StartWithReplayedLog()
    {
        Status = new BackupStatus(Feed.Clock);
        var archive = new BackupArchive(rig.Target, Key) { Clock = Feed.Clock, Status = Status };
        var defaults = new BackupContext(archive, this, Status, rig.Retention, (_, message) => Log.Enqueue(message));
        Uploader = new BackupUploader(defaults with
        {
            Host = rig.Host,
            Marker = _marker,
            NewId = () => rig.Ids.GetHexString(12, lowercase: true),
            ObjectBytes = rig.ObjectBytes,
            BaseBytes = rig.BaseBytes,
            BaseObjects = rig.BaseObjects,
            ColdStartWeeks = rig.ColdStartWeeks ?? defaults.ColdStartWeeks,
            Merging = rig.Merging,
        });
    }

    public async Task StopAsync(bool isGraceful)
    {
        rig.Target.Step++;
        await (Uploader?.StopAsync(TimeSpan.FromSeconds(isGraceful ? 4 : 0)) ?? Task.CompletedTask);
        Uploader = null;
    }

    /// <param name="sinceAppend">How long ago this member appended the entry as the leader; null if it did not.</param>
    public void Apply(LogEntry entry, TimeSpan? sinceAppend)
    {
        var (revision, alarms) = (Store.Store.Revision, Store.Applier.Alarms);
        Store.Apply(entry);
        _term = entry.Term;
        var hasChanged = revision != Store.Store.Revision || !ReferenceEquals(alarms, Store.Applier.Alarms);
        BackupPositions.Feed(Feed, Store.Applier, entry, Feed.Times.Stamp(entry.Index - 1), hasChanged, sinceAppend);
        Store.Applier.Publish(entry.Index, entry.Term);
    }

    /// <summary>Finishes compaction and rewrites the segments, as the apply actor does between entries.</summary>
    public void Defragment()
    {
        Store.Store.BeginDefragment();
        while (Store.Store.IsCompacting ? Store.Store.CompactSlice(1000) || true : Store.Store.RewriteSlice(1000))
        {
            Store.Applier.Publish(Store.Index, _term);
        }

        Store.Storage.Retain(Store.Checkpoint().Store);
    }

    public Task<CapturedBase> CaptureAsync(CancellationToken cancellation) => Task.FromResult(CapturedBase.Of(Store.Applier, Store.Index, _term));

    public Task CatchUpAsync(CancellationToken cancellation) =>
        Store.Index == rig.Leader.Store.Index ? Task.CompletedTask : throw new EtcdException(EtcdError.NoLeader);

    public Task CommitEmptyAsync(CancellationToken cancellation)
    {
        rig.Commit(new AlarmRequest(AlarmAction.Get, MemberId.None, AlarmType.None));
        return Task.CompletedTask;
    }

    public bool MustRelease(Segment segment) => IsDiskFull && !Store.Storage.TryGet(segment.Id, out _);

    public void ReportCorruption(Segment segment) => Corrupt.Enqueue(segment);

    private sealed class OwnClock(FakeTimeProvider shared, RigMember member) : TimeProvider
    {
        public override long TimestampFrequency => shared.TimestampFrequency;

        public override DateTimeOffset GetUtcNow() => shared.GetUtcNow() + member.Skew;

        public override long GetTimestamp() => shared.GetTimestamp();

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            shared.CreateTimer(callback, state, dueTime, period);
    }
}
