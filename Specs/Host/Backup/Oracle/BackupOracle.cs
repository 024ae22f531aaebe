using System.Collections.Concurrent;
using System.Globalization;
using System.Text.RegularExpressions;
using ActorEtcd.Host.Backup.Format;
using ActorEtcd.Host.Backup.Reading;
using ActorEtcd.Host.Backup.Targets;
using ActorEtcd.Host.Member.Backup;
using ActorEtcd.Host.Tools.Restore;
using Xunit;

namespace ActorEtcd.Specs.Host.Backup.Oracle;

/// <summary>Compares restores, undos, listings and metrics with the reference. It never asks the archive what is right.</summary>
internal sealed partial class BackupOracle(BackupRig rig, Random random, Action<string> count)
{
    /// <summary>The revisions that a metric has called restorable, each with the true time.</summary>
    private readonly List<(long Revision, DateTimeOffset At)> _promised = [];

    /// <summary>The start index of each run that a follower began while cut off. It knows no commit times.</summary>
    private readonly ConcurrentDictionary<string, long> _cutOffRuns = new();

    /// <summary>The start index of each run that a follower began, cut off or not.</summary>
    private readonly ConcurrentDictionary<string, long> _followerRuns = new();

    /// <summary>One for each cluster. The clones are first, and the running one is last.</summary>
    public List<TrueHistory> Histories { get; } = [new([])];

    public TrueHistory Present => Histories[^1];

    public TrueClocks Clocks { get; } = new();

    /// <summary>Whether objects were ever lost, corrupted or moved to cold storage.</summary>
    public bool WasCorrupted { get; set; }

    /// <summary>Whether objects were deleted, which for the newest ones cannot be distinguished from a crash.</summary>
    public bool WasDeleted { get; set; }

    /// <summary>Whether a member has counted a gap, or may have died before it could.</summary>
    public bool HadGap { get; set; }

    /// <summary>The only clock step so far, if it happened while the backup worked. The archive must know of it.</summary>
    public (DateTimeOffset At, TimeSpan By)? KnownStep { get; set; }

    private DateTimeOffset Now => rig.Clock.GetUtcNow();

    public void Promise(long revision) => _promised.AddRange(revision > 0 ? [(revision, Now)] : []);

    /// <summary>The cluster goes on from one of its earlier entries.</summary>
    public void NoteRestore(long index)
    {
        Histories.Add(new TrueHistory(Present.States.Take((int)index)));
        _promised.Clear();
        KnownStep = null;
    }

    /// <summary>The age may overlook only the time before this leader, which cannot know what its predecessor has uploaded.</summary>
    public void CheckAge(BackupStatus status, DateTimeOffset leadsSince)
    {
        var archived = _promised.Select(static promise => promise.Revision).Append(status.Revision).Max();
        if (!WasCorrupted && Present.States.Find(state => state.Revision > archived) is { } waiting)
        {
            var waited = Now - (waiting.Applied > leadsSince ? waiting.Applied : leadsSince);
            Assert.True(status.Age >= waited, $"revision {waiting.Revision} has waited for {waited}, and the age is {status.Age}");
        }

        Assert.True(status.Age <= Now - Present[1].Committed, $"the age of {status.Age} is more than that of the cluster");
    }

    /// <summary>
    /// Whether any timeline gives the running cluster's present keys and leases as its latest state. A run
    /// without a readable header may continue any timeline, so a refusal for that reason counts too if it offers the
    /// revision that gives them.
    /// </summary>
    public async Task<bool> IsPresentRestorableAsync()
    {
        var (timelines, present) = (await TimelinesAsync(), Present.States[^1]);
        var attempts = await AttemptsAsync(timelines, RestoreTarget.Latest);
        if (!attempts.Any(GivesPresent) && WasCorrupted && timelines.Zip(attempts, OffersPresent).Contains(true))
        {
            Exempt(OfferExemption);
            attempts = await AttemptsAsync(timelines, new RestoreTarget(Revision: present.Revision));
        }

        return attempts.Any(GivesPresent);

        bool GivesPresent(RestoreAttempt attempt) => attempt.State?.IsSameAs(present) == true;

        bool OffersPresent(BackupTimeline timeline, RestoreAttempt attempt) => attempt.Offered == present.Revision
            && _headers.Keys.Any(run => attempt.Says($"{run}.run is ") && MayFollow(run, timeline));
    }

    /// <summary>Tries a few targets of each kind on every timeline.</summary>
    public async Task CheckAsync(int times)
    {
        await CheckForksAsync();
        await CheckRetentionAsync();
        var timelines = await TimelinesAsync();
        foreach (var timeline in timelines)
        {
            await CheckListingAsync(timeline);
            await CheckRevisionAsync(timeline, random.NextInt64(1, timeline.End.Revision + 2));
            for (var round = 0; round < times; round++)
            {
                await CheckTimeAsync(timeline, SomeTime(HistoryOf(timeline)), isOnly: timelines.Length == 1);
            }
        }

        await CheckUndosAsync(timelines, times);
        await CheckLatestAsync(timelines);
        await CheckPromiseAsync(timelines);
        if (timelines is [var only] && !WasCorrupted)
        {
            await CheckBrokenDownloadsAsync(only, random.Next(2) == 0 ? RestoreTarget.Latest : new RestoreTarget(Time: SomeTime(HistoryOf(only))));
            await CheckLostEndAsync(only);
        }
    }

    /// <summary>Tries one time on the only timeline, also while its last header cannot be downloaded.</summary>
    public async Task CheckTimeAsync(DateTimeOffset time)
    {
        var only = Assert.Single(await TimelinesAsync());
        await CheckTimeAsync(only, time, isOnly: true);
        var header = ObjectNames.OfRun(only.Directory, only.Slices[^1].Run.Run, ObjectNames.HeaderSuffix);
        await CheckBrokenDownloadsAsync(only, new RestoreTarget(Time: time), new() { [header] = int.MaxValue });
    }

    public async Task CheckTimeBeforeColdStartAsync(DateTimeOffset time)
    {
        var start = Assert.Single((await BackupCatalog.ReadAsync(rig.Archive, default)).ColdStarts);
        await CheckTimeAsync(start.TimelineBefore(), time, isOnly: true);
    }

    private async Task<BackupTimeline[]> TimelinesAsync() =>
        [.. (await BackupCatalog.ReadAsync(rig.Archive, default)).Timelines.OrderBy(static timeline => (timeline.End.Index, timeline.End.Position.Term))];

    // Never the time of a commit itself, and often just beside one.
    private DateTimeOffset SomeTime(TrueHistory history) => (random.Next(4) switch
    {
        0 when KnownStep is var (at, by) => at + (by * random.NextDouble()),
        0 or 1 => history[1].Committed + ((Now - history[1].Committed) * random.NextDouble()),
        _ => history[random.Next(history.States.Count) + 1].Committed.AddMilliseconds(random.Next(2) == 0 ? -1 : 1),
    }).AddTicks(1);

    private bool IsRetained(DateTimeOffset time) => rig.Retention == TimeSpan.Zero || Now - time + Clocks.Spread < rig.Retention;

    private async Task<RestoreAttempt[]> AttemptsAsync(BackupTimeline[] timelines, RestoreTarget target)
    {
        List<RestoreAttempt> attempts = [];
        foreach (var timeline in timelines)
        {
            attempts.Add(await AttemptAsync(timeline, target));
        }

        return [.. attempts];
    }

    // Whatever the target, the result is the state that the closing message names.
    private async Task<RestoreAttempt> AttemptAsync(BackupTimeline timeline, RestoreTarget target)
    {
        var attempt = await RestoreAttempt.RunAsync(rig.Archive, timeline, target);
        if (attempt.State is { } state)
        {
            var history = HistoryOf(timeline);
            Assert.True(
                history[state.Index].Position == state.Position && state.IsSameAs(history[state.Index]),
                $"a restore to {target} {attempt}, a state that the cluster never had");
            Assert.True(
                state.Committed + Clocks.Spread >= history[state.Index].Committed,
                $"a restore to {target} dates revision {state.Revision} before its commit");
        }
        else if (attempt.Offered is { } offered && !WasCorrupted)
        {
            var second = await RestoreAttempt.RunAsync(rig.Archive, timeline, new RestoreTarget(Revision: offered));
            Assert.True(second.State?.Revision == offered, $"a restore to {target} {attempt}; the offered one {second}");
        }

        return attempt;
    }

    private async Task CheckLatestAsync(BackupTimeline[] timelines)
    {
        var attempts = await AttemptsAsync(timelines, RestoreTarget.Latest);
        Assert.All(timelines.Zip(attempts), static pair => Assert.Equal(pair.First.End.Index, pair.Second.State?.Index ?? pair.First.End.Index));
        if (_promised is [.., var (revision, _)] && !WasDeleted && timelines is [_] && attempts[0].State is { } state
            && (await BackupCatalog.ReadAsync(rig.Archive, default)).Problems.IsEmpty)
        {
            Assert.True(state.Revision >= revision, $"revision {revision} was archived, and a restore of the latest state {attempts[0]}");
        }
    }

    private async Task CheckPromiseAsync(BackupTimeline[] timelines)
    {
        // Only the highest revision outlasts the retention. A former leader that is cut off still reports an old one.
        var highest = _promised.LastIndexOf(_promised.DefaultIfEmpty().Max());
        var kept = _promised.Where((promise, at) => at == highest
            || IsRetained(Present.States.FindLast(state => state.Revision == promise.Revision)!.Committed)).ToArray();
        if (!WasCorrupted && kept.Length > 0)
        {
            // A clone may have continued the timeline. Only then may the operator have to name its cold start.
            var starts = _clones.Count == 0 ? [] : (await BackupCatalog.ReadAsync(rig.Archive, default)).ColdStarts;
            var ofClones = starts.Where(start => _clones.ContainsValue(_authors[start.Run.Run]));
            BackupTimeline[] sources = [.. timelines, .. ofClones.Select(static start => start.TimelineBefore())];
            BackupRange[] ranges = [.. sources.SelectMany(static timeline => timeline.Ranges)];
            var unlisted = kept.Select(static promise => promise.Revision).Distinct()
                .Where(owed => !ranges.Any(range => range.First.Revision <= owed && owed <= range.Last.Revision));
            Assert.False(unlisted.Any(), $"no timeline lists the promised revisions {string.Join(", ", unlisted)}");

            // Without a gap, the revisions between two promises are owed too.
            var revision = HadGap || timelines.Length > 1 ? kept[random.Next(kept.Length)].Revision : random.NextInt64(kept[0].Revision, kept.Max(static promise => promise.Revision) + 1);
            var attempts = await AttemptsAsync(sources, new RestoreTarget(Revision: revision));
            var restored = sources.Zip(attempts).Where(pair => pair.Second.State?.Revision == revision)
                .Select(pair => HistoryOf(pair.First)[pair.Second.State!.Index]);
            Assert.True(
                restored.Any(Present.Has),
                $"the metric has called revision {revision} restorable: {string.Join("; ", attempts.AsEnumerable())}");
        }
    }

    // Downloads that fail, for a while or for good, may turn a restore into a refusal, but never into another state.
    private async Task CheckBrokenDownloadsAsync(
        BackupTimeline whole, RestoreTarget target, ConcurrentDictionary<string, int>? failures = null)
    {
        var (expected, before, names) = ((await AttemptAsync(whole, target)).State, rig.Target.Before, rig.Target.NamesInUploadOrder(""));
        failures ??= new ConcurrentDictionary<string, int>(names.TakeLast(12).Where(_ => random.Next(4) == 0).Select(name => KeyValuePair.Create(name, random.Next(1, 8))));
        rig.Target.Before = (verb, name) => verb == "GET" && failures.AddOrUpdate(name, -1, static (_, left) => left - 1) >= 0 ? throw MemoryTarget.Failure() : Task.CompletedTask;
        try
        {
            if (expected is not null
                && await BackupCatalog.ReadAsync(rig.Archive, default) is { Timelines: [var timeline] } catalog
                && await RestoreAttempt.RunAsync(rig.Archive, timeline, target) is { State: { } state } attempt)
            {
                count("restores despite broken downloads");
                Assert.True(
                    state.IsSameAs(expected) || IsNamedBranchOfAnotherClock(catalog, whole, target, state),
                    $"{target} is revision {expected.Revision}, and with broken downloads a restore {attempt}");
            }
        }
        catch (BackupException)
        {
            count("restores ended by broken downloads");
        }
        finally
        {
            rig.Target.Before = before;
        }
    }

    // Random losses seldom hit the end of the longest branch while a shorter one can take its place.
    private async Task CheckLostEndAsync(BackupTimeline whole)
    {
        var run = whole.Slices[^1].Run.Run;
        var (header, log) = (ObjectNames.OfRun(whole.Directory, run, ObjectNames.HeaderSuffix), rig.Target.Names(ObjectNames.Log(whole.Directory, run)));
        if (log.Length == 0)
        {
            return;
        }

        Array.ForEach(log, rig.Target.FlipBit);
        await CheckIsReportedAsync("log");
        Array.ForEach(log, rig.Target.FlipBit);

        var intact = rig.Target.Objects[header];
        rig.Target.Remove(header);
        await CheckIsReportedAsync("header");
        rig.Target.Objects[header] = intact;

        async Task CheckIsReportedAsync(string lost)
        {
            if (await TimelinesAsync() is [var timeline] && await RestoreAttempt.RunAsync(rig.Archive, timeline, RestoreTarget.Latest) is { State: { } state } attempt)
            {
                Assert.True(state.Index == whole.End.Index, $"entry {whole.End.Index} was archived, and without the newest run's {lost} a restore {attempt}");
            }
        }
    }

    // What verify calls restorable is.
    private async Task CheckListingAsync(BackupTimeline timeline)
    {
        var verified = await TimelineCheck.RunAsync(rig.Archive, timeline, readsAll: true, null, default);
        Assert.True(
            WasCorrupted || verified.Problems.All(static problem => problem.Kind is BackupProblemKind.Gap or BackupProblemKind.Unfinished),
            $"nothing was lost, but: {string.Join("; ", verified.Problems)}");
        if (!verified.Ranges.IsEmpty && verified.Ranges[random.Next(verified.Ranges.Length)] is var (first, last))
        {
            var revision = random.NextInt64(first.Revision, last.Revision + 1);
            var attempt = await AttemptAsync(timeline, new RestoreTarget(Revision: revision));
            Assert.True(attempt.State?.Revision == revision, $"revision {revision} is listed as restorable, and its restore {attempt}");
        }
    }

    private async Task CheckRevisionAsync(BackupTimeline timeline, long revision)
    {
        var attempt = await AttemptAsync(timeline, new RestoreTarget(Revision: revision));
        if (attempt.State is { } state)
        {
            var whole = HistoryOf(timeline).States.FindLast(one => one.Revision == revision && one.Index <= timeline.End.Index);
            Assert.True(state.Revision == revision && (state.Index == whole?.Index || attempt.Says("a deleted user")), $"a restore to revision {revision} {attempt}");
        }
    }

    private async Task CheckTimeAsync(BackupTimeline timeline, DateTimeOffset time, bool isOnly)
    {
        var (history, target) = (HistoryOf(timeline), new RestoreTarget(Time: time));
        var moments = Clocks.MomentsOf(time, rig.Members.Count);
        var isStepKnown = isOnly && !WasCorrupted && KnownStep is var (at, by) && time - at is var into && (by > TimeSpan.Zero ? into > TimeSpan.Zero && into < by : into < TimeSpan.Zero && into > by);

        // It is unknown whether the clock was right before the step or after it.
        moments = isStepKnown ? [time, time - KnownStep!.Value.By] : moments;
        var attempt = await AttemptAsync(timeline, target);
        var story = $"at {target} the cluster had revision {string.Join(" or ", moments.Select(moment => history.At(moment).Revision).Distinct())}, and a restore {attempt}";
        if (attempt.State is not { } state)
        {
            count(Interval().IsMatch(attempt.Said) ? "times refused as uncertain" : "times refused as not archived");
            Assert.False(isOnly && IsOwed(time) && !IsDatedByCutOffFollower(time), $"nothing was wrong: {story}");
            if (Interval().Match(attempt.Said) is { Success: true } ends && (isStepKnown || Clocks.Spread == TimeSpan.Zero))
            {
                long End(string name) => ends.Groups[name].Success ? long.Parse(ends.Groups[name].Value, CultureInfo.InvariantCulture) : name == "first" ? 0 : long.MaxValue;
                Assert.True(moments.All(moment => history.At(moment).Revision is var truth && truth >= End("first") && truth <= End("last")), story);
            }

            return;
        }

        count(isOnly && IsOwed(time) ? "times restored as owed" : "times restored");
        if (attempt.Says("release 0.2.0 recorded the times"))
        {
            count("times restored with the warning of release 0.2.0");
        }

        var endsBefore = attempt.Says("the backup ends before");
        if (endsBefore)
        {
            Assert.True(state.Index == timeline.End.Index && state.Revision <= history.At(moments.Max()).Revision, story);
        }
        else
        {
            var isRight = isStepKnown
                ? moments.Select(history.At).All(truth => truth.IsSameAs(state) || truth.Index > timeline.End.Index)
                : history.WasIn(state, moments);
            Assert.True(isRight || IsEarlyByFraction(history, moments, state.IsSameAs), story);
        }
    }

    // The time lies between two promised revisions, and all entries from it to the next revision took the normal way.
    private bool IsOwed(DateTimeOffset time)
    {
        if (WasCorrupted || HadGap || Histories.Count > 1 || Clocks.Spread > TimeSpan.Zero || _promised.Count == 0 || time < _promised[0].At || !IsRetained(time))
        {
            return false;
        }

        var then = Present.At(time);
        var next = Present.States.Find(state => state.Revision > then.Revision);
        return next?.Revision <= _promised[^1].Revision && then.Applied <= time
            && Present.States[((int)then.Index - 1)..(int)next.Index].All(static state => state.IsTimely);
    }

    [GeneratedRegex(@"the cluster was then at (a revision from (?<first>\d+) to (?<last>\d+)|revision (?<first>\d+) or a later one|revision (?<last>\d+) or an earlier one|an unknown)")]
    private static partial Regex Interval();
}
