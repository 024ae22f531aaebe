using ActorEtcd.Host.Backup.Format;
using ActorEtcd.Host.Backup.Reading;
using ActorEtcd.Host.Backup.Writing;
using Xunit;

namespace ActorEtcd.Specs.Host.Backup;

/// <summary>Passes over the runs 0 to 6, which have bases and are a week apart. Each digit names a run.</summary>
public sealed class KeptStretchRetentionSpec : IAsyncLifetime
{
    private const string OtherId = "0123456789ab";

    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    private readonly BackupRig _rig = new BackupRig { Retention = TimeSpan.Zero }.Start();
    private readonly List<string> _log = [];
    private RunHeader[] _runs = [];
    private string _directory = "";

    public async Task InitializeAsync()
    {
        for (var run = 0; run < 7; run++)
        {
            await _rig.RunAsync(3, puts: 1);
            _rig.Clock.Advance(TimeSpan.FromDays(7));
        }

        var timeline = await _rig.TimelineAsync();
        _directory = timeline.Directory;
        _runs = [.. timeline.Slices.Select(static slice => slice.Run with { Retention = Hour })];
        await Task.WhenAll(_runs.Select(StoreAsync));
        Assert.Equal("0123456", RunsWith(ObjectNames.BaseSuffix));
    }

    public Task DisposeAsync() => Task.CompletedTask;

    [Theory]
    [InlineData("1", "016", "1")]
    [InlineData("2", "126", "2")]
    [InlineData("4", "346", "4")]
    [InlineData("5", "456", "")]
    [InlineData("6", "56", "")]
    [InlineData("24", "12346", "4")]
    [InlineData("14", "01346", "14")]
    [InlineData("135", "0123456", "")]
    public async Task Runs_on_both_sides_of_a_cold_start_stay(string starts, string left, string ends)
    {
        await MakeColdAsync(starts);
        for (var pass = 0; pass < 2; pass++)
        {
            await PassAsync();
            Assert.Equal((left, ends), (RunsWith(ObjectNames.HeaderSuffix), RunsWith(ObjectNames.KeptSuffix)));
        }

        Assert.Equal(left.Length < _runs.Length ? 1 : 0, _log.Count);
    }

    [Theory]
    [InlineData("14", 2, 6, "01346")]
    [InlineData("14", 1, 6, "346")]
    [InlineData("135", 1, 6, "456")]
    [InlineData("24", 1, 6, "12346")]
    [InlineData("3", 0, 3, "3456")]
    public async Task Displaced_states_expire_with_their_stretch(string starts, int weeks, int at, string left)
    {
        await MakeColdAsync(starts);
        await PassAsync(weeks, at);
        await PassAsync(weeks, at);
        Assert.Equal(left, RunsWith(ObjectNames.HeaderSuffix));
    }

    [Theory]
    [InlineData(0, "0123456")]
    [InlineData(25, "3456")]
    public async Task Cold_start_is_not_displaced_within_the_retention_before_it(int days, string left)
    {
        await MakeColdAsync("5");
        await StoreAsync(_runs[4] with { Retention = TimeSpan.FromDays(days) });
        await PassAsync(weeks: 0);
        Assert.Equal((left, ""), (RunsWith(ObjectNames.HeaderSuffix), RunsWith(ObjectNames.ReleasedSuffix)));
        Assert.Contains("backup release", _log[^1], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("2", "1236")]
    [InlineData("12", "01236")]
    public async Task Stretch_begins_at_a_base_that_exists(string lost, string left)
    {
        await MakeColdAsync("3");
        lost.ToList().ForEach(run => _rig.Target.Remove(NameOf(_runs[run - '0'], ObjectNames.BaseSuffix)));
        await PassAsync();
        Assert.Equal(left, RunsWith(ObjectNames.HeaderSuffix));
    }

    [Theory]
    [InlineData(1, "236", false)]
    [InlineData(2, "236", true)]
    [InlineData(3, "236", true)]
    [InlineData(4, "2346", true)]
    [InlineData(5, "236", false)]
    public async Task Spare_branch_stays_with_its_stretch_and_extends_it_at_the_end(int at, string left, bool stays)
    {
        var name = Sibling(at).Run;
        await StoreAsync(Sibling(at));
        await MakeColdAsync("3");
        await PassAsync();
        Assert.Equal((left, stays), (RunsWith(ObjectNames.HeaderSuffix), _rig.Target.Names(name).Length > 0));
    }

    [Theory]
    [InlineData(3, 1, "236", false)]
    [InlineData(3, 0, "2346", true)]
    [InlineData(5, 1, "456", true)]
    public async Task Stretch_before_a_gap_ends_with_a_run_that_has_entries(int at, int count, string left, bool stays)
    {
        var next = _runs[at + 1];
        var end = _rig.History[_runs[at].Start.Index + count];
        await StoreAsync(next with { Parent = new RunLink(_runs[at].Run, end) });
        var name = ObjectNames.NewRun(next.Run, OtherId);
        await StoreAsync(Sibling(at + 1) with { Run = name, Parent = new RunLink(next.Run, next.Start) });
        await MakeColdAsync($"{at}");
        await PassAsync();
        Assert.Equal((left, stays), (RunsWith(ObjectNames.HeaderSuffix), _rig.Target.Names(name).Length > 0));
    }

    [Theory]
    [InlineData(2, "2346")]
    [InlineData(3, "23456")]
    public async Task Stretch_goes_on_past_the_late_uploads_of_its_runs(int at, string left)
    {
        _runs[at] = _runs[at] with { Writer = "deposed" };
        await StoreAsync(_runs[at]);
        foreach (var name in _rig.Target.Names(ObjectNames.Log(_directory, _runs[at + 1].Run)))
        {
            var late = name.Replace(_runs[at + 1].Run, _runs[at].Run, StringComparison.Ordinal);
            var content = ObjectCodec.Decode(name, [.. _rig.Target.Objects[name]], null);
            _rig.Target.Objects[late] = ObjectCodec.Encode(late, content, null);
        }

        await MakeColdAsync("3");
        await PassAsync();
        Assert.Equal(left, RunsWith(ObjectNames.HeaderSuffix));
    }

    [Fact]
    public async Task Stretch_does_not_end_before_a_lost_header()
    {
        await MakeColdAsync("2");
        _rig.Target.Remove(NameOf(_runs[3], ObjectNames.HeaderSuffix));
        await PassAsync();
        Assert.Equal("1246", RunsWith(ObjectNames.HeaderSuffix));
    }

    [Theory]
    [InlineData(4)]
    [InlineData(6)]
    public async Task Stretch_stays_if_a_later_run_links_to_it_across_a_filled_gap(int at)
    {
        await MakeColdAsync("2");
        await StoreAsync(_runs[at] with { Parent = _runs[3].Parent });
        await PassAsync();
        await PassAsync();
        Assert.StartsWith("12", RunsWith(ObjectNames.HeaderSuffix), StringComparison.Ordinal);
        Assert.Single((await BackupCatalog.ReadAsync(_rig.Archive, default)).ColdStarts);
    }

    [Fact]
    public async Task Unlimited_retention_before_a_cold_start_also_keeps_a_spare_branch()
    {
        await MakeColdAsync("1");
        await StoreAsync(_runs[0] with { Retention = TimeSpan.Zero });
        await StoreAsync(Sibling(1) with { Start = _runs[0].Start, Parent = null });
        await PassAsync();
        Assert.Single(_rig.Target.Names(OtherId));
    }

    [Fact]
    public async Task Start_on_another_host_is_not_displaced_by_a_restart()
    {
        _runs[1] = _runs[1] with { Host = "copy-host" };
        await MakeColdAsync("14");
        await PassAsync(weeks: 1);
        Assert.Empty(RunsWith(ObjectNames.ReleasedSuffix));
    }

    [Theory]
    [InlineData("original", true, 0, 1, 2, true)]
    [InlineData("original", true, 3, 1, 2, true)]
    [InlineData("original", true, -1, 1, 2, false)]
    [InlineData("original", true, 4, 1, 2, false)]
    [InlineData("original", true, 1, 1, 1, false)]
    [InlineData("original", true, 1, 0, 2, false)]
    [InlineData("original", false, 1, 1, 2, false)]
    [InlineData(null, true, 1, 1, 2, false)]
    public async Task Last_state_includes_a_late_upload_of_entries_that_the_copy_had_on_its_disk(
        string? writer, bool isOnTimeline, int entries, long term, long firstTerm, bool isIncluded)
    {
        var beforeGap = new RunLink(_runs[2].Run, _runs[2].Start);
        await StoreAsync(_runs[3] with { ColdStartTerm = firstTerm, Parent = beforeGap });
        var found = await ReadAsync();
        var end = _rig.History[_runs[3].Start.Index + entries];
        var late = found.Tails[0] with
        {
            Run = (isOnTimeline ? _runs[2] : Sibling(2)) with { Writer = writer ?? _runs[3].Writer },
            End = end with { Position = end.Position with { Term = term } },
        };

        var start = Assert.Single(ColdStart.In(found.Timelines[0], found.Tree, [late]));

        Assert.Equal(isIncluded ? end.Index : beforeGap.Point.Index, start.Last.Index);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public async Task Stretch_and_a_timeline_that_ends_at_the_same_entry_stay_apart(long term)
    {
        Array.ForEach(_rig.Target.Names(ObjectNames.Log(_directory, _runs[6].Run)), _rig.Target.Remove);
        await StoreAsync(_runs[6] with { Term = term, Parent = new RunLink(Sibling(5).Run, _runs[6].Start) });
        await _rig.Archive.MarkAsync(_directory, Sibling(5).Run, ObjectNames.PrunedSuffix, default);
        await _rig.Archive.MarkAsync(_directory, _runs[5].Run, ObjectNames.KeptSuffix, default);
        Assert.True(await ReadAsync() is { Kept: [_], HasOneHistory: true });
    }

    [Fact]
    public async Task Branch_that_begins_within_a_stretch_does_not_pass_for_its_lost_continuation()
    {
        await MakeColdAsync("3");
        await PassAsync();
        Array.ForEach(_rig.Target.Names(_runs[6].Run), _rig.Target.Remove);
        var start = _runs[3].Start with { Position = _runs[3].Start.Position with { Term = 9 } };
        await StoreAsync(Sibling(3) with { Parent = null, Start = start });
        Assert.True(await ReadAsync() is { Timelines: [_], Doubts: [_] });
    }

    [Fact]
    public async Task Spare_branch_whose_parent_has_expired_is_no_timeline()
    {
        var start = _rig.History[_runs[6].Start.Index + 1];
        await PassAsync();
        await StoreAsync(Sibling(6) with { Start = start, Parent = new RunLink(_runs[5].Run, start) });
        Assert.True((await ReadAsync()).HasOneHistory);
    }

    /// <summary>An empty run of another uploader, which begins where the given one does.</summary>
    private RunHeader Sibling(int at)
        => _runs[at] with { Run = ObjectNames.NewRun(_runs[at - 1].Run, OtherId), Writer = "other", PlansBase = false };

    private Task<BackupDirectory> ReadAsync() => BackupDirectory.ReadAsync(_rig.Archive, _directory, default);

    private string NameOf(RunHeader run, string suffix) => ObjectNames.OfRun(_directory, run.Run, suffix);

    private string RunsWith(string suffix) => string.Concat(
        Enumerable.Range(0, _runs.Length).Where(at => _rig.Target.Objects.ContainsKey(NameOf(_runs[at], suffix))));

    private Task StoreAsync(RunHeader run)
        => _rig.Archive.WriteAsync(NameOf(run, ObjectNames.HeaderSuffix), run, ArchiveJson.Default.RunHeader, default);

    private Task MakeColdAsync(string runs)
        => Task.WhenAll(runs.Select(run => StoreAsync(_runs[run - '0'] with { ColdStartTerm = 2 })));

    private async Task PassAsync(int weeks = 12, int newest = 6)
    {
        var member = _rig.Leader;
        var context = new BackupContext(_rig.Archive, member, member.Status, Hour, (_, line) => _log.Add(line));
        var pass = new RetentionPass(context with { ColdStartWeeks = weeks }, _directory);
        Assert.Null(await pass.RunAsync(_runs[^1], new RunLink(_runs[newest].Run, _runs[newest].Start), default));
        Assert.True((await ReadAsync()).HasOneHistory);
    }
}
