using ActorEtcd.Backup;
using ActorEtcd.Host.Backup.Format;
using ActorEtcd.Host.Backup.Targets;
using ActorEtcd.Host.Backup.Writing;
using ActorEtcd.Messages;
using Xunit;

namespace ActorEtcd.Specs.Host.Backup;

/// <summary>One pass over three runs, each with a base of its own pieces that is older than the retention.</summary>
public sealed class RetentionPassSpec : IAsyncLifetime
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    private readonly BackupRig _rig = new BackupRig { Retention = TimeSpan.Zero }.Start();
    private readonly List<string> _log = [];
    private RunHeader[] _runs = [];
    private string _directory = "";

    private MemoryTarget Target => _rig.Target;

    public async Task InitializeAsync()
    {
        for (var run = 0; run < 3; run++)
        {
            _rig.Put(40);
            _rig.Commit(new CompactionRequest(_rig.Leader.Position.Revision));
            _rig.Leader.Defragment();
            await _rig.RunAsync(8, puts: 1);
            _rig.Clock.Advance(2 * Hour);
        }

        var timeline = await _rig.TimelineAsync();
        (_directory, _runs) = (timeline.Directory, [.. timeline.Slices.Select(static slice => slice.Run)]);
        Assert.Equal((3, 3), (_runs.Length, timeline.Bases.Length));
    }

    public Task DisposeAsync() => Task.CompletedTask;

    [Theory]
    [InlineData(2, 2, 2)]
    [InlineData(1, 2, 1)]
    [InlineData(2, 1, 1)]
    [InlineData(0, 2, 0)]
    [InlineData(0, 0, 0)]
    public async Task Pass_deletes_nothing_from_the_base_that_the_uploader_builds_on(int run, int point, int oldest)
    {
        await PassAsync(new RunLink(_runs[run].Run, _runs[point].Start));
        AssertKeptFrom(oldest);
        Assert.Equal(oldest > 0 ? 1 : 0, _log.Count);
    }

    [Fact]
    public async Task Uploader_whose_runs_end_no_timeline_deletes_nothing()
    {
        Assert.Null(await PassAsync(head: _runs[2] with { Writer = "deposed" }));
        AssertKeptFrom(0);
    }

    [Theory]
    [InlineData(0, "own", 2)]
    [InlineData(0, "next", 2)]
    [InlineData(0, "deposed", 0)]
    [InlineData(9, "own", 0)]
    public async Task Next_run_ends_the_uploaders_passes_unless_a_stopping_follower_wrote_it(
        int term, string uploader, int oldest)
    {
        await AddSuccessorAsync(term);
        await PassAsync(head: uploader == "own" ? _runs[2] : _runs[2] with { Writer = uploader });
        AssertKeptFrom(oldest);
    }

    [Fact]
    public async Task Branch_that_a_stopping_follower_ends_is_not_called_the_uploaders_if_a_fork_is_possible()
    {
        await AddSuccessorAsync(term: 0);
        Target.FlipBit(HeaderOf(await AddSiblingAsync(1)));
        Assert.Null(await PassAsync());
    }

    [Fact]
    public async Task Pass_without_an_old_enough_base_deletes_nothing()
    {
        Assert.Null(await PassAsync(hours: 24));
        AssertKeptFrom(0);
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(5, false)]
    [InlineData(24, false)]
    public async Task Corrupt_header_that_may_hide_a_fork_holds_the_pass(int hours, bool isOverdue)
    {
        var header = HeaderOf(await AddSiblingAsync(1));
        Target.FlipBit(header);
        var hold = await PassAsync(hours: hours);
        Assert.Equal(isOverdue, hold!.IsOverdue);
        Assert.Contains(header, hold.Cause, StringComparison.Ordinal);
        AssertKeptFrom(0);
    }

    [Fact]
    public async Task Header_whose_download_is_refused_fails_the_pass_without_a_hold()
    {
        var header = HeaderOf(await AddSiblingAsync(1));
        var refusal = new BackupProblem(BackupProblemKind.Unreadable, header, "access denied");
        Target.Before = (_, name) => name == header ? throw new BackupBrokenException(refusal) : Task.CompletedTask;
        await Assert.ThrowsAsync<BackupBrokenException>(() => PassAsync());
        AssertKeptFrom(0);
    }

    [Theory]
    [InlineData(1, -10, 0, 1)]
    [InlineData(1, -10, -1, 2)]
    [InlineData(1, 10, 0, 2)]
    [InlineData(1, -60, 0, 2)]
    [InlineData(2, -10, 0, 2)]
    public async Task Run_stays_if_only_it_shows_that_later_times_came_twice(int run, int by, int until, int oldest)
    {
        var end = _runs[2].Start.Time.AddMinutes(until);
        var step = new ClockStep(_runs[run].Start.Index, end.AddMinutes(-10), end, TimeSpan.FromMinutes(by));
        await StoreAsync(_runs[run] with { ClockSteps = [step] });
        await PassAsync();
        AssertKeptFrom(oldest);
    }

    [Theory]
    [InlineData(1, false, false)]
    [InlineData(1, true, true)]
    [InlineData(2, false, true)]
    public async Task Redundant_run_stays_beyond_the_kept_base_or_if_it_is_built_on(int at, bool isBuiltOn, bool stays)
    {
        var sibling = await AddSiblingAsync(at);
        await PassAsync(new RunLink(isBuiltOn ? sibling.Run : _runs[1].Run, _runs[1].Start));
        AssertKeptFrom(1);
        Assert.Equal(stays, Target.Objects.ContainsKey(HeaderOf(sibling)));
    }

    [Fact]
    public async Task Oldest_base_that_is_corrupt_is_deleted_in_its_turn()
    {
        Target.FlipBit(ManifestOf(0));
        await PassAsync();
        AssertKeptFrom(2);
    }

    [Fact]
    public async Task Corrupt_manifest_replaces_no_base_and_keeps_every_piece()
    {
        var pieces = Target.Names("/segments/");
        Target.FlipBit(ManifestOf(2));
        await Assert.ThrowsAsync<BackupBrokenException>(() => PassAsync());
        AssertKeptFrom(1);
        Assert.Equal(pieces, Target.Names("/segments/"));
    }

    [Theory]
    [InlineData("/log/")]
    [InlineData(ObjectNames.HeaderSuffix)]
    public async Task Run_with_a_locked_object_keeps_its_header_and_its_marker(string locked)
    {
        Target.Before = (verb, name) => verb == "DELETE" && name.Contains(locked, StringComparison.Ordinal)
            ? throw new DeleteRefusedException("it is locked")
            : Task.CompletedTask;
        await PassAsync();
        AssertKeptFrom(0);
        Assert.Equal(2, Target.Names(ObjectNames.PrunedSuffix).Length);
    }

    [Fact]
    public async Task Pass_leaves_one_marker_and_objects_that_are_no_pieces()
    {
        Target.Objects[ObjectNames.Pieces(_directory) + "notes.txt"] = [1];
        await PassAsync();
        Assert.Single(Target.Names("notes.txt"));
        Assert.Single(Target.Names(ObjectNames.PrunedSuffix));
    }

    private string HeaderOf(RunHeader run) => ObjectNames.OfRun(_directory, run.Run, ObjectNames.HeaderSuffix);

    private string ManifestOf(int run) => ObjectNames.OfRun(_directory, _runs[run].Run, ObjectNames.BaseSuffix);

    private Task StoreAsync(RunHeader run)
        => _rig.Archive.WriteAsync(HeaderOf(run), run, ArchiveJson.Default.RunHeader, default);

    /// <summary>An empty run of another uploader, which begins where the given one does.</summary>
    private async Task<RunHeader> AddSiblingAsync(int run)
    {
        var name = ObjectNames.NewRun(_runs[run - 1].Run, "0123456789ab");
        var sibling = _runs[run] with { Run = name, Writer = "other", PlansBase = false };
        await StoreAsync(sibling);
        return sibling;
    }

    /// <summary>An empty run of another uploader, after the last one.</summary>
    private async Task AddSuccessorAsync(long term)
    {
        var end = (await _rig.TimelineAsync()).End;
        await StoreAsync(_runs[2] with
        {
            Run = ObjectNames.NewRun(_runs[2].Run, "0123456789ab"),
            Parent = new RunLink(_runs[2].Run, end),
            Start = end,
            Writer = "next",
            Term = term,
            PlansBase = false,
        });
    }

    private Task<RetentionHold?> PassAsync(RunLink? newest = null, RunHeader? head = null, int hours = 1)
    {
        var member = _rig.Leader;
        var context = new BackupContext(_rig.Archive, member, member.Status, hours * Hour, (_, line) => _log.Add(line));
        var own = (head ?? _runs[2]) with { Retention = context.Retention };
        return new RetentionPass(context, _directory)
            .RunAsync(own, newest ?? new RunLink(_runs[2].Run, _runs[2].Start), default);
    }

    private void AssertKeptFrom(int oldest)
        => Assert.Equal(_runs[oldest..].Select(HeaderOf), _runs.Select(HeaderOf).Where(Target.Objects.ContainsKey));
}
