using System.Security.Cryptography;
using ActorEtcd.Apply;
using ActorEtcd.Host.Member.Lifecycle;
using ActorEtcd.Log;
using ActorEtcd.Members;
using ActorEtcd.Messages;
using ActorEtcd.Persistence.Bbolt;
using ActorEtcd.Persistence.DataDir;
using ActorEtcd.Persistence.Files;
using ActorEtcd.Persistence.Segments;
using ActorEtcd.Specs.Actors.Apply;
using ActorEtcd.Specs.Actors.Store;
using ActorEtcd.Specs.Support;
using ActorEtcd.Store;
using Akka.Event;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Lifecycle;

/// <summary>Whom a start asks and how long it waits, what it converts first, and what it tells the operator.</summary>
public sealed class MemberLifecycleSpec : IDisposable
{
    private const string Waiting = "waiting up to";
    private const string Recovering = "recovering the log";

    private readonly StartRig _rig = new();

    private StartupSettings Joining => _rig.Three with { IsJoining = true };

    private StartupSettings Forced => _rig.Three with { ForceNewCluster = true };

    public void Dispose() => _rig.Dispose();

    [Fact]
    public async Task Initial_cluster_is_checked_only_for_an_empty_directory_which_a_failed_start_unlocks()
    {
        var invalid = _rig.Alone with { CheckInitialCluster = static () => throw new FormatException() };

        await Assert.ThrowsAsync<FormatException>(() => _rig.StartAsync(invalid));

        Assert.True((await _rig.StartAsync(_rig.Alone)).IsNew);
        Assert.False((await _rig.StartAsync(invalid)).IsNew);
        Assert.Empty(_rig.Lines);
    }

    [Fact]
    public async Task Forced_start_with_a_bump_that_a_standby_would_miss_is_refused()
    {
        var lifecycle = new MemberLifecycle(Forced) { RevisionBump = 1000 };

        var refusal = await Assert.ThrowsAsync<StartRefusedException>(() => lifecycle.StartAsync());

        Assert.Contains("--bump-revision 1000", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Restart_of_one_of_several_voters_asks_nobody_and_has_its_commit_index()
    {
        await RunOnceAsync(_rig.Three);
        int questions = _rig.B.Questions;

        var lifecycle = _rig.Lifecycle(_rig.Three);
        using MemberStart start = await lifecycle.StartAsync();
        await lifecycle.ConfirmAsync(start, default);

        Assert.Equal((questions, 0, 3), (_rig.B.Questions, _rig.A.Questions, start.CommitIndex));
        Assert.Empty(_rig.Lines);
    }

    [Fact]
    public async Task Wiped_member_says_that_it_recovers_its_log()
    {
        _rig.LetPeersRun();

        Assert.False((await _rig.StartAsync(Joining)).IsNew);

        Assert.Equal([LogLevel.WarningLevel], _rig.LevelsOf(Recovering));
    }

    [Fact]
    public async Task Forced_member_asks_the_members_on_its_disk_and_those_that_they_list()
    {
        await RunOnceAsync(_rig.Three);
        using var added = new FakePeer();
        var fourth = new ActorEtcd.Members.Member(new MemberId(4), "d", [added.Url], []);
        var grown = MemberTable.Of(_rig.Running.ClusterId, [.. _rig.Running.Members.Values, fourth]);
        _rig.B.Members = added.Members = grown;

        string refusal = await _rig.RefusalAsync(_rig.Alone with { ForceNewCluster = true });

        Assert.Contains(added.Url, refusal, StringComparison.Ordinal);
        Assert.Equal((0, 1), (_rig.A.Questions, added.Questions));
        Assert.Equal([LogLevel.WarningLevel], _rig.LevelsOf("--force-new-cluster is set"));
    }

    [Fact]
    public async Task Forced_start_is_recorded_only_if_the_peers_are_still_down_once_it_listens()
    {
        await RunOnceAsync(_rig.Three);
        var lifecycle = _rig.Lifecycle(Forced);
        using MemberStart start = await lifecycle.StartAsync();

        _rig.LetPeersRun();
        await Assert.ThrowsAsync<StartRefusedException>(() => lifecycle.ConfirmAsync(start, default));
        Assert.Equal(0, start.Directory.Metadata!.MemberIdsWhenForced);

        _rig.B.Members = _rig.C.Members = null;
        await lifecycle.ConfirmAsync(start, default);
        Assert.Equal(3, start.Directory.Metadata.MemberIdsWhenForced);
    }

    /// <summary>The peers take longer than a start usually waits, so the cases run together.</summary>
    [Fact]
    public Task Slow_peers_are_awaited_by_a_member_that_would_serve_without_them_or_cannot_join() => Task.WhenAll(
        WithSlowPeersAsync(static async rig =>
        {
            await rig.StartAsync(rig.Three);
            rig.LetPeersRun();
            await rig.RefusalAsync(rig.Three with { ForceNewCluster = true });
        }),
        WithSlowPeersAsync(static async rig =>
        {
            await rig.StartAsync(rig.Alone);
            rig.LetPeersRun();
            await rig.RefusalAsync(rig.Three);
        }),
        WithSlowPeersAsync(static async rig =>
        {
            MemberStart first = await RunOnceAsync(rig, rig.Alone);
            rig.LetPeersRun(rig.Running with { ClusterId = first.ClusterId });
            await rig.RefusalAsync(rig.Three);
        }),
        WithSlowPeersAsync(static async rig =>
        {
            rig.LetPeersRun();
            await rig.StartAsync(rig.Three with { IsJoining = true });
        }),
        WithSlowPeersAsync(static async rig =>
        {
            rig.Put($"etcd/data/member/{DataDirectory.IncarnationsName}");
            rig.LetPeersRun();
            await rig.StartAsync(rig.Three with { IsJoining = true });
        }));

    [Fact]
    public async Task Corrupt_member_waits_for_a_quorum_until_its_timeout()
    {
        await RunOnceAsync(_rig.Three);
        _rig.Put($"etcd/data/member/{MembersFile.FileName}");
        var clock = new SteppingClock();
        var lifecycle = _rig.Lifecycle(_rig.Three with { QuorumTimeout = TimeSpan.FromMilliseconds(600) }, clock);

        await Assert.ThrowsAsync<StartRefusedException>(() => lifecycle.StartAsync());

        Assert.Equal(TimeSpan.FromMilliseconds(600), clock.GetElapsedTime(0));
        Assert.Equal([LogLevel.WarningLevel], _rig.LevelsOf(Waiting));
    }

    [Fact]
    public async Task Corrupt_member_recovers_from_a_quorum_that_forms_while_it_waits()
    {
        await RunOnceAsync(_rig.Three);
        _rig.Put($"etcd/data/member/{MembersFile.FileName}");
        var clock = new SteppingClock { OnWait = () => _rig.LetPeersRun() };

        using MemberStart start = await _rig.Lifecycle(_rig.Three, clock).StartAsync();

        Assert.Equal(0, start.CommitIndex);
        Assert.Equal([LogLevel.ErrorLevel], _rig.LevelsOf($"quarantined this member's data in {start.QuarantinePath}"));
        Assert.True(clock.GetElapsedTime(0) < _rig.Three.QuorumTimeout);
    }

    [Fact]
    public async Task Refusal_that_no_peer_can_change_is_given_at_once()
    {
        var clock = new SteppingClock();

        await Assert.ThrowsAsync<StartRefusedException>(() => _rig.Lifecycle(Joining, clock).StartAsync());

        Assert.Equal(0, clock.GetTimestamp());
        Assert.Empty(_rig.LevelsOf(Waiting));
    }

    [Fact]
    public async Task Corruption_that_the_node_has_found_quarantines_a_directory_that_looks_intact()
    {
        await RunOnceAsync(_rig.Three);
        var lifecycle = _rig.Lifecycle(_rig.Three);
        using MemberStart failed = await lifecycle.StartAsync();
        _rig.LetPeersRun();

        MemberStart start = await lifecycle.RecoverFromCorruptionAsync(failed, "a record is wrong");

        Assert.Equal((_rig.Self, true), (start.Self, start.Directory.HasLostLog));
        Assert.Equal([LogLevel.ErrorLevel], _rig.LevelsOf($"{start.QuarantinePath}: a record is wrong"));
    }

    [Fact]
    public async Task Corruption_that_the_node_has_found_leaves_foreign_data_alone()
    {
        await RunOnceAsync(_rig.Three);
        var lifecycle = _rig.Lifecycle(_rig.Three);
        using MemberStart failed = await lifecycle.StartAsync();
        _rig.LetPeersRun();
        PlaceSnapshot();

        await Assert.ThrowsAsync<StartRefusedException>(() => lifecycle.RecoverFromCorruptionAsync(failed, "wrong"));

        Assert.False(failed.Directory.HasLostLog);
    }

    [LinuxFact("the mapping of a small store")]
    public async Task Summarized_segments_are_verified_only_by_a_forced_start_or_after_an_unfinished_verification()
    {
        WriteRottenSegment(await RunOnceAsync(_rig.Three));
        await _rig.StartAsync(_rig.Three);

        Assert.Contains(".seg", await _rig.RefusalAsync(Forced), StringComparison.Ordinal);

        _rig.Put($"etcd/data/member/segments/{SegmentSummaries.MarkerName}");
        await _rig.RefusalAsync(_rig.Three with { QuorumTimeout = TimeSpan.Zero });
        Assert.Equal([LogLevel.InfoLevel], _rig.LevelsOf("verifying all segments"));
    }

    [Fact]
    public async Task Member_that_was_added_again_under_a_host_name_sets_its_log_aside_and_reports_none_of_it()
    {
        await RunOnceAsync(_rig.Three);
        string url = _rig.A.Url.Replace("127.0.0.1", "localhost", StringComparison.Ordinal);
        var others = _rig.Running.Members.Remove(_rig.Self).Values;
        _rig.LetPeersRun(MemberTable.Of(_rig.Running.ClusterId, [.. others, new(new MemberId(5), "", [url], [])]));

        // A start for which the peers are too slow changes nothing.
        var start = await Poll.UntilAsync(
            "a join", TimeSpan.FromSeconds(20), async () => await _rig.StartAsync(Joining) is { IsNew: true } joined
                ? joined
                : null);

        Assert.Equal((new MemberId(5), 0), (start.Self, start.CommitIndex));
        Assert.Equal([LogLevel.WarningLevel], _rig.LevelsOf("quarantined"));
    }

    [Fact]
    public async Task Interrupted_conversion_is_repeated_despite_a_fault_of_the_certificates()
    {
        PlaceSnapshot();
        _rig.Put(_rig.Paths.ConversionMarker, []);

        using MemberStart start = await _rig.Lifecycle(_rig.Alone, chainFault: "it has expired").StartAsync();

        Assert.False(start.IsNew);
    }

    [Fact]
    public async Task Empty_database_that_etcd_has_left_is_renamed_with_a_warning()
    {
        await RunOnceAsync(_rig.Alone);
        _rig.Put("etcd/data/member/snap/db", []);

        await _rig.StartAsync(_rig.Alone);

        Assert.Equal([LogLevel.WarningLevel], _rig.LevelsOf("db.ignored-1"));
    }

    [Fact]
    public async Task Lone_snapshot_starts_the_initial_cluster_once_that_and_the_certificates_are_valid()
    {
        PlaceSnapshot();

        var refusal = await Assert.ThrowsAsync<StartRefusedException>(
            () => _rig.Lifecycle(_rig.Three, chainFault: "it has expired").StartAsync());
        Assert.Contains("not converted, because it has expired", refusal.Message, StringComparison.Ordinal);
        Assert.Contains("can only start a new cluster", await _rig.RefusalAsync(Joining), StringComparison.Ordinal);
        await Assert.ThrowsAsync<FormatException>(
            () => _rig.StartAsync(_rig.Three with { CheckInitialCluster = static () => throw new FormatException() }));

        MemberStart start = await _rig.StartAsync(_rig.Three);

        Assert.Equal((_rig.Self, 3, false), (start.Self, start.Known.Members.Count, start.IsNew));
        Assert.Equal([LogLevel.InfoLevel], _rig.LevelsOf("1 keys at revision 1000000002"));
        (await _rig.Lifecycle(_rig.Three, chainFault: "it has expired").StartAsync()).Dispose();
    }

    [Fact]
    public async Task Lone_snapshot_of_a_forced_start_keeps_the_listed_peers_until_the_start_is_confirmed()
    {
        PlaceSnapshot();

        MemberStart start = await _rig.StartAsync(Forced with { Name = "renamed", IsJoining = true });

        Assert.Equal(_rig.Founders.Members.Keys.Order(), start.Known.Members.Keys.Order());
        Assert.Equal(_rig.Self, start.Self);
    }

    [Fact]
    public async Task Lone_snapshot_of_a_forced_start_with_default_peer_urls_takes_those_of_its_entry()
    {
        PlaceSnapshot();

        var start = await _rig.StartAsync(Forced with { PeerUrls = [_rig.B.Url], HasDefaultPeerUrls = true });

        Assert.Equal(_rig.Self, start.Self);
    }

    [Fact]
    public async Task Database_that_cannot_be_converted_refuses_the_start()
    {
        _rig.Put("etcd/data/member/snap/db");

        Assert.Contains("is not a snapshot", await _rig.RefusalAsync(_rig.Alone), StringComparison.Ordinal);
    }

    private static async Task WithSlowPeersAsync(Func<StartRig, Task> starts)
    {
        using var rig = new StartRig();
        rig.B.Latency = rig.C.Latency = TimeSpan.FromSeconds(1.6);
        await starts(rig);
    }

    /// <summary>Leaves a directory with a committed log, whose members have published their names.</summary>
    private static async Task<MemberStart> RunOnceAsync(StartRig rig, StartupSettings settings)
    {
        using MemberStart start = await rig.Lifecycle(settings).StartAsync();
        MemoryMember.WriteLog(start, start.Entries);
        var named = start.Known.Members.Keys.Select(id => rig.Running.Find(id)!);
        (start.Members with { Known = MemberTable.Of(start.ClusterId, named) }).Write(start.Directory);
        return start;
    }

    /// <summary>A disk changes a segment that has a summary, without a new modification time.</summary>
    private static void WriteRottenSegment(MemberStart start)
    {
        string path = start.Directory.SegmentsPath;
        var summaries = new SegmentSummaries(path, PinnedDirectories.None) { SegmentBytesMin = 0, FreeBytesMin = 0 };
        var storage = new FileSegmentStorage(path, static _ => { }) { Summaries = summaries };
        var settings = new StoreSettings { SegmentCapacity = 4000 };
        var store = MvccStore.Recover(storage, new AllLeases(), settings, StoreManifest.Empty, 1, 1);
        for (int key = 0; key < 30; key++)
        {
            store.Put(new PutRequest($"k{key}", new byte[500]));
        }

        store.Publish(1, 1);
        var manifest = storage.Flush(store.Capture());
        storage.Retain(manifest);
        summaries.ClearMarker();
        MemoryMember.WriteCheckpoint(start, manifest);

        string first = DataFiles.Segments(start.Directory).Min(StringComparer.Ordinal)!;
        using var file = File.OpenHandle(first, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        var time = File.GetLastWriteTimeUtc(file);
        RandomAccess.Write(file, "x"u8, fileOffset: 100);
        File.SetLastWriteTimeUtc(file, time);
    }

    private Task<MemberStart> RunOnceAsync(StartupSettings settings) => RunOnceAsync(_rig, settings);

    private void PlaceSnapshot()
    {
        var store = new AppliedStore();
        var view = store.Apply(AppliedStore.Put("key", "value")).View;
        var state = new CapturedState(view, store.Applier.CaptureState(), RaftConfiguration.Empty);
        var database = BboltWriter.Plan(EtcdExport.Buckets(state, new Version(3, 6)));
        byte[] content = [.. database.Blocks().SelectMany(static block => block.ToArray())];
        _rig.Put("etcd/data/member/snap/db", [.. content, .. SHA256.HashData(content)]);
    }

    /// <summary>Ends each wait at once, and advances by its length.</summary>
    private sealed class SteppingClock : TimeProvider
    {
        private long _ticks;

        public Action? OnWait { get; init; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => _ticks;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            _ticks += dueTime.Ticks;
            OnWait?.Invoke();
            return base.CreateTimer(callback, state, TimeSpan.Zero, period);
        }
    }
}
