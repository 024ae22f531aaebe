using ActorEtcd.Backup;
using ActorEtcd.Host.Backup.Format;
using ActorEtcd.Host.Backup.Merging;
using ActorEtcd.Host.Backup.Reading;
using ActorEtcd.Host.Backup.Writing;
using ActorEtcd.Host.Member.Backup;
using Xunit;

namespace ActorEtcd.Specs.Host.Backup;

/// <summary>A generated archive that is not merged yet, and what can be restored from it.</summary>
internal sealed class MergeTrial
{
    private readonly BackupRig _rig;
    private readonly KeyValuePair<string, byte[]>[] _objects;
    private readonly MergePolicy _policy;
    private string[] _restorable = [];
    private Lazy<Task>? _action;
    private int _requestsLeft;

    private MergeTrial(BackupRig rig, MergePolicy policy) => (_rig, _policy, _objects) = (rig, policy, rig.Target.Objects.ToArray());

    public MemoryTarget Target => _rig.Target;

    public BackupTimeline Timeline { get; private set; } = null!;

    public List<string> Log { get; } = [];

    /// <summary>The run of the newest base.</summary>
    public RunSlice Newest => Timeline.Slices.Last(static slice => slice.HasBase);

    /// <summary>With elections, followers that stop and upload, skewed clocks and changes of the feature level; half are encrypted.</summary>
    public static async Task<MergeTrial> GenerateAsync(int seed)
    {
        var random = new Random(seed);
        var rig = new BackupRig { Key = seed % 2 == 0 ? new BackupKey("key"u8) : null, BaseObjects = random.Next(10, 20) }.Start(3);
        await rig.RunAsync(puts: 1);
        for (var step = 0; step < 50; step++)
        {
            var member = rig.Members[random.Next(3)];
            rig.Put(random.Next(1, 4));
            switch (step < 25 ? -1 : random.Next(25))
            {
                case 0: rig.Elect(member.Rank); break;
                case 1: member.Skew = TimeSpan.FromSeconds(random.Next(-20, 20)); break;
                case 2: rig.Members.ForEach(static one => one.FeatureLevel++); break;
                case 3 when member != rig.Leader:
                    await member.StopAsync(isGraceful: true);
                    member.StartWithReplayedLog();
                    break;
            }

            await rig.RunAsync(1, TimeSpan.FromMilliseconds(random.Next(400, 3000)));
        }

        await rig.RunAsync(8);
        rig.Clock.Advance(TimeSpan.FromHours(2));
        var trial = new MergeTrial(rig, new MergePolicy { ObjectBytes = random.Next(3) == 0 ? 1 << 20 : random.Next(1200, 3000), ObjectsMin = random.Next(2, 6) });
        trial.Timeline = await rig.TimelineAsync();
        trial._restorable = await trial.RestorableAsync();
        return trial;
    }

    /// <summary>Puts the archive back, and then runs the action before the request with a number, if that is ever sent.</summary>
    public void Reset(int request = 0, Func<Task>? action = null)
    {
        Target.Objects.Clear();
        Target.Requests.Clear();
        Target.Overwritten.Clear();
        Array.ForEach(_objects, pair => Target.Objects[pair.Key] = [.. pair.Value]);
        (_requestsLeft, _action) = (request, action is null ? null : new Lazy<Task>(action));
        (Target.IsDown, Target.After) = (false, null);
        Target.Before = (_, _) => Interlocked.Decrement(ref _requestsLeft) == 0 ? _action!.Value : Task.CompletedTask;
    }

    /// <summary>Awaits the action, or keeps it from starting. A read-ahead that is abandoned does not wait for its request.</summary>
    public Task EndActionAsync() => Interlocked.Exchange(ref _requestsLeft, 0) <= 0 ? _action!.Value : Task.CompletedTask;

    public LogMerger Merger(int? objectBytes = null) => new(Context with { Merging = _policy with { ObjectBytes = objectBytes ?? _policy.ObjectBytes } }, Timeline.Directory);

    /// <summary>A pass of an uploader that has just taken over.</summary>
    public Task MergeAsync(int? objectBytes = null) => Merger(objectBytes).RunAsync(Newest.Run.Run, default);

    /// <summary>Deletes everything before the newest base.</summary>
    public Task PruneAsync() => new RetentionPass(Context, Timeline.Directory).RunAsync(
        Timeline.Slices[^1].Run with { Retention = Context.Retention },
        new RunLink(Newest.Run.Run, Newest.Run.Start),
        default);

    /// <summary>A restore to any revision or time is a function of what this compares: the bases, and every entry with its position and time.</summary>
    public async Task AssertUnchangedAsync() => Assert.Equal(_restorable, await RestorableAsync());

    /// <summary>Release 0.2.0 requires this of a run.</summary>
    public async Task AssertNoOverlapAsync()
    {
        foreach (var slice in Timeline.Slices)
        {
            var files = await _rig.Archive.ListStoredLogAsync(Timeline.Directory, slice.Run.Run, default);
            Assert.Equal(files.Skip(1).Select(static file => file.First), files.SkipLast(1).Select(static file => file.Last + 1));
        }
    }

    public async Task AssertPresentIsRestorableAsync()
    {
        var timeline = await _rig.TimelineAsync();
        Assert.Empty(timeline.Problems);
        Assert.Equal(Timeline.End, (await Replay.NewestAsync(_rig.Archive, timeline)).Points[^1]);
    }

    private BackupContext Context => new(
        new BackupArchive(Target, _rig.Key) { Clock = _rig.Clock }, _rig.Leader, new BackupStatus(_rig.Clock), TimeSpan.FromHours(1), (_, message) => Log.Add(message));

    private async Task<string[]> RestorableAsync()
    {
        var timeline = Assert.Single(await Replay.TimelinesAsync(_rig.Archive, readsAll: false));
        List<string> facts = [timeline.Id, .. timeline.Ranges.Concat<object>(timeline.Bases).Concat(timeline.Problems).Select(static fact => $"{fact}")];
        foreach (var slice in timeline.Slices)
        {
            await foreach (var entries in LogReader.ReadAsync(_rig.Archive, timeline.Directory, slice, default))
            {
                facts.AddRange(entries.Select(Describe));
            }
        }

        return [.. facts];

        static string Describe(BackupEntry entry) => $"{entry.Point} {entry.Point.Time.UtcTicks} {entry.Entry.Kind} {Convert.ToHexString(entry.Entry.Data.Span)}";
    }
}
