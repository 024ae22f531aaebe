using System.Text.Json;
using ActorEtcd.Backup;
using ActorEtcd.Host.Backup.Format;
using ActorEtcd.Host.Backup.Merging;
using ActorEtcd.Host.Backup.Reading;
using ActorEtcd.Host.Backup.Writing;
using ActorEtcd.Log;
using ActorEtcd.Messages;
using ActorEtcd.Specs.Actors.Apply;
using ActorEtcd.Specs.Support;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace ActorEtcd.Specs.Host.Backup;

/// <summary>A cluster of <see cref="RigMember"/>s that apply the same entries and back them up, in virtual time.</summary>
internal sealed class BackupRig
{
    public static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(250);

    private readonly List<LogEntry> _entries = [];
    private readonly string _name = Guid.NewGuid().ToString();
    private bool _omitsLags;
    private bool _omitsTerms;

    public MemoryTarget Target { get; init; } = new();

    public FakeTimeProvider Clock { get; init; } = new(new DateTimeOffset(2026, 1, 1, 0, 0, 0, TimeSpan.Zero));

    public BackupKey? Key { get; init; }

    public TimeSpan Retention { get; init; } = TimeSpan.FromDays(7);

    public long FeedBytes { get; init; } = 1 << 20;

    public int ObjectBytes { get; init; } = 2048;

    public long BaseBytes { get; init; } = 1 << 20;

    public int BaseObjects { get; init; } = 2000;

    /// <summary>Null for the product's default.</summary>
    public int? ColdStartWeeks { get; init; }

    public MergePolicy Merging { get; init; } = new();

    public string? Host { get; set; }

    /// <summary>The source of nonces and of the ids in names.</summary>
    public Random Ids { get; init; } = new();

    public List<RigMember> Members { get; } = [];

    public RigMember Leader { get; private set; } = null!;

    public long Term { get; private set; }

    public ulong ClusterId { get; set; } = 7;

    public IReadOnlyList<LogEntry> Entries => _entries;

    /// <summary>The true position and commit time of each entry.</summary>
    public Dictionary<long, BackupPoint> History { get; } = [];

    /// <summary>Runs after each entry, including those that an uploader commits.</summary>
    public Action? Committed { get; set; }

    public BackupArchive Archive => new(Target, Key);

    public BackupRig Start(int members = 1)
    {
        AddMembers(members);
        Elect(0);
        return this;
    }

    /// <summary>Another cluster on the same target, from a copy of the leader's disk.</summary>
    public BackupRig Clone(TimeSpan? retention = null, bool isForced = false)
    {
        var clone = new BackupRig
        {
            Target = Target,
            Clock = Clock,
            Key = Key,
            Ids = Ids,
            Host = "copy-host",
            ClusterId = ClusterId,
            Retention = retention ?? Retention,
            ObjectBytes = ObjectBytes,
            BaseBytes = BaseBytes,
            BaseObjects = BaseObjects,
            ColdStartWeeks = ColdStartWeeks,
            Merging = Merging,
        };
        clone.AddMembers(1, isForced);
        (clone.Leader, clone.Term) = (clone.Members[0], Term);
        clone._entries.AddRange(_entries);
        clone.Leader.Skew = Members[0].Skew;
        clone.Leader.Restart(0);
        _entries.ForEach(entry => clone.History[entry.Index] = History[entry.Index]);
        clone.Elect(0);
        return clone;
    }

    /// <summary>Whether new log objects are stored as release 0.2.0 wrote them, without lags. It needs an archive without a key.</summary>
    public void UseRelease020(bool isUsed = true) => (_omitsLags, Target.Rewrite) = (isUsed, AsFormerRelease);

    /// <summary>Whether new headers are stored as releases up to 0.4.0 wrote them.</summary>
    public void UseHeadersOf040(bool isUsed = true) => (_omitsTerms, Target.Rewrite) = (isUsed, AsFormerRelease);

    public void Elect(int member)
    {
        (Leader, Term) = (Members[member], Term + 1);
        Commit(new LogEntry(_entries.Count + 1, Term, EntryKind.NoOp, TermHistory.Encode((uint)Ids.Next() + 1)));
    }

    public void Commit(RaftCommand command) => Commit(Leader.Store.EntryOf(command, Term));

    public void Commit(LogEntry entry) => Commit(entry, TimeSpan.Zero);

    /// <param name="delay">How long after the commit the members apply the entry.</param>
    public void Commit(LogEntry entry, TimeSpan delay)
    {
        var committed = Clock.GetUtcNow();
        Clock.Advance(delay);
        _entries.Add(entry);
        Members.Where(static member => member.Belief is null).ToList().ForEach(member => member.Apply(entry, member == Leader ? delay : null));
        History[entry.Index] = new BackupPoint(Leader.Position, committed);
        Committed?.Invoke();
    }

    /// <summary>Replaces the stopped cluster by one that has only the entries up to an index, as a restore does.</summary>
    public void Rewind(long index)
    {
        _entries.RemoveRange((int)index, _entries.Count - (int)index);
        Members.ForEach(member => member.Restart(index));
    }

    /// <summary>Starts the stopped cluster from copies of its directories, which also have an earlier term.</summary>
    public void RollBack(long index, long term)
    {
        _entries.RemoveRange((int)index, _entries.Count - (int)index);
        Term = term;
        Members.ForEach(static member => member.Restart(0));
    }

    /// <summary>Writes values that differ between clusters.</summary>
    public void Put(int count = 1)
    {
        for (var i = 0; i < count; i++)
        {
            Commit(AppliedStore.Put($"key/{_entries.Count % 50}", $"secret {_name} {_entries.Count}"));
        }
    }

    /// <summary>Lets time pass in steps, and each member do what is due after each.</summary>
    public async Task RunAsync(int steps = 4, TimeSpan? step = null, int puts = 0, bool settles = true)
    {
        for (var i = 0; i < steps; i++)
        {
            Put(puts);
            Clock.Advance(step ?? Tick);
            foreach (var uploader in Members.Select(static member => member.Uploader).OfType<BackupUploader>())
            {
                Target.Step++;
                await uploader.StepAsync();
                await (settles ? uploader.Settled : Task.CompletedTask);
            }
        }
    }

    /// <summary>Copies the archive to a directory, for the tools.</summary>
    public async Task<TempDir> SaveAsync()
    {
        var dir = new TempDir();
        foreach (var (name, content) in Target.Objects)
        {
            var file = new FileInfo(Path.Combine(dir.Path, name));
            file.Directory!.Create();
            await File.WriteAllBytesAsync(file.FullName, content);
        }

        return dir;
    }

    public async Task<BackupTimeline> TimelineAsync() => Assert.Single(await Replay.TimelinesAsync(Archive));

    /// <summary>Asserts that one timeline restores this cluster's present state, and that all its points are true and not early.</summary>
    public async Task<BackupTimeline> AssertRestorableAsync()
    {
        var timelines = await Replay.TimelinesAsync(Archive);
        BackupTimeline[] current =
            [.. timelines.Where(found => found.Ranges is [.., var range] && range.Last.Position == Leader.Position)];

        // An uploader that leaves a directory with a fork begins the new timeline where the old one ends.
        var left = current
            .Where(one => current.Length > 1 && timelines.Count(any => any.Directory == one.Directory) > 1);
        var timeline = Assert.Single(current.Except(left));
        var (store, points) = await Replay.NewestAsync(Archive, timeline);
        Assert.Equal(Leader.Store.StateBytes, store.StateBytes);
        Assert.Equal(Keys(Leader.Store), Keys(store));
        var lag = Members.Min(static member => member.Skew.Ticks < 0 ? member.Skew : TimeSpan.Zero);
        Assert.DoesNotContain(points, point => History[point.Index].Position != point.Position || point.Time < History[point.Index].Time + lag);
        Assert.Equal(Leader.Position, (await Replay.FromAsync(Archive, timeline, timeline.Bases[^1], Leader.Position.Index)).Points[^1].Position);
        Assert.Empty(Target.Overwritten);
        return timeline;
    }

    private static string[] Keys(AppliedStore store) =>
        [.. store.Store.Range(new RangeRequest { Key = new byte[1], RangeEnd = new byte[1] }).Kvs.Select(static record => Convert.ToHexString(record.Span))];

    // A record's flags are its sixth byte.
    private static byte[] WithoutLags(string name, byte[] stored)
    {
        if (!name.Contains("/log/", StringComparison.Ordinal))
        {
            return stored;
        }

        var content = ObjectCodec.Decode(name, stored, null);
        for (var at = LogObject.HeaderSize; at < content.Length; at += BackupRecord.LengthOf(content.AsSpan(at)))
        {
            content[at + 5] &= 1;
        }

        return ObjectCodec.Encode(name, content, null);
    }

    private byte[] AsFormerRelease(string name, byte[] stored)
    {
        if (!_omitsTerms || !name.EndsWith(ObjectNames.HeaderSuffix, StringComparison.Ordinal))
        {
            return _omitsLags ? WithoutLags(name, stored) : stored;
        }

        var type = ArchiveJson.Default.RunHeader;
        var header = JsonSerializer.Deserialize(ObjectCodec.Decode(name, [.. stored], Key), type)!;
        return Archive.Encode(name, header with { Terms = null, Addresses = null }, type);
    }

    private void AddMembers(int count, bool isForced = false)
    {
        Members.AddRange(Enumerable.Range(0, count).Select(rank => new RigMember(this, rank) { IsForced = isForced }));
        Members.ForEach(static member => member.Start());
    }
}
