using ActorEtcd.Host.Member.Lifecycle;
using ActorEtcd.Host.Member.Transport;
using ActorEtcd.Nodes;
using ActorEtcd.Persistence.DataDir;
using ActorEtcd.Persistence.Files;
using ActorEtcd.Specs.Persistence.Journal;
using Xunit;
using static ActorEtcd.Specs.Host.Member.Lifecycle.ExampleCluster;
using static ActorEtcd.Specs.Host.Member.Lifecycle.MemoryMember;

namespace ActorEtcd.Specs.Host.Member.Lifecycle;

/// <summary>A kill or a power cut at every file operation of start-up.</summary>
public sealed class StartActionsSpec
{
    // Files are found by comparing paths, which a member makes absolute. On Windows, that changes their spelling.
    private static readonly string Incarnations = Path.GetFullPath("/data/member/incarnations");

    private readonly MemoryFileSystem _files = new();

    [Fact]
    public void Bootstrap_after_a_crash_at_any_step_founds_the_cluster() => AfterEveryCrash(New, [], static (_, start) =>
    {
        Assert.Equal((A.Id, 3), (start.Self, start.Entries.Length));
        Assert.Null(start.LostLogGroup);
    });

    [Fact]
    public void Join_after_a_crash_at_any_step_joins() => AfterEveryCrash(Existing, Quorum(Successor), static (_, start) =>
    {
        Assert.Equal((Successor.Id, 0), (start.Self, start.Entries.Length));
        Assert.Null(start.LostLogGroup);
    });

    [Fact]
    public void Recovery_that_restarts_keeps_the_removed_ids_unless_a_peer_with_a_leader_lists_them()
    {
        var leftOver = From(B) with { Members = [A, B], Removed = [C.Id, Successor.Id], HasLeader = false };
        Start(_files, Existing, leftOver).Dispose();

        using MemberStart again = Start(_files, Existing, Quorum(A));

        Assert.Equal([Successor.Id], again.Known.Removed);
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(2, false)]
    public void Only_voter_of_the_members_file_is_refused_beside_a_second_voter_only_if_its_log_lacks_that(
        int voters, bool isRefused)
    {
        StartupSettings alone = New with { InitialCluster = New.InitialCluster.Take(1).ToDictionary() };
        PeerMemberList second;
        using (MemberStart start = Start(_files, alone))
        {
            (start.Members with { Known = start.Known.WithAttributes(A.Id, A.Name, []) }).Write(start.Directory);
            WriteLog(start, new[] { A, B }.Take(voters)
                .Select(static (voter, i) => InitialLog.EntriesOf([voter])[0] with { Index = i + 1 }));
            second = From(B) with { ClusterId = start.ClusterId, Members = [A, B] };
        }

        Exception? refusal = Record.Exception(() => Start(_files, New, second).Dispose());

        Assert.Equal(isRefused, refusal is not null);
        Assert.Contains(
            "older than its cluster", refusal?.Message ?? "older than its cluster", StringComparison.Ordinal);

        // A supervisor starts it again, and this time no peer responds.
        Assert.Equal(isRefused, Record.Exception(() => Start(_files.Copy(), New)) is StartRefusedException);
    }

    [Fact]
    public void Outdated_directory_whose_last_run_was_forced_can_be_forced_after_a_start_without_the_flag()
    {
        StartupSettings forced = New with { ForceNewCluster = true };
        RunOnce(New);
        using (MemberStart start = Start(_files, forced))
        {
            StartActions.Confirm(start.Directory, forced);
            IncarnationFile.MarkForked(start.Directory);
        }

        Assert.Throws<StartRefusedException>(() => Start(_files.Copy(), forced));
        Assert.Throws<StartRefusedException>(() => Start(_files, New));

        using MemberStart again = Start(_files.Copy(), forced);
        Assert.Equal(A.Id, again.Self);
    }

    [Fact]
    public void Wiped_member_after_a_crash_at_any_step_does_not_vote() =>
        AfterEveryCrash(Embedded, Quorum(A), static (_, start) => Assert.Equal(3, start.LostLogGroup?.Voters.Length));

    [Theory]
    [Trait("Category", "Extended")]
    [InlineData(null, "/data/member/members")]
    [InlineData(null, "/data/member/metadata.json")]
    [InlineData("/wal", "/wal/0000000000000000-0000000000000000.wal")]
    public void Quarantine_after_a_crash_at_any_step_keeps_every_file_and_the_member_does_not_vote(string? wal, string deleted)
    {
        StartupSettings settings = New with { WalDirectory = wal };
        RunOnce(settings);
        _files.DeleteDurably(Path.GetFullPath(deleted));
        string[] data = DataIn(_files, isQuarantined: false);
        AfterEveryCrash(settings, Quorum(A), (files, start) =>
        {
            Assert.Equal((A.Id, 3), (start.Self, start.LostLogGroup?.Voters.Length));
            Assert.Equal(data, DataIn(files, isQuarantined: true));
            Assert.Empty(DataIn(files, isQuarantined: false));
            Assert.True(files.Exists(Incarnations));
        });
    }

    [Theory]
    [Trait("Category", "Extended")]
    [InlineData(false)]
    [InlineData(true)]
    public void Replaced_member_after_a_crash_at_any_step_joins_under_the_new_id(bool wasRecovering)
    {
        RunOnce(New, wasRecovering);
        string[] data = DataIn(_files, isQuarantined: false);
        AfterEveryCrash(Existing, Quorum(Successor), (files, start) =>
        {
            Assert.Equal(Successor.Id, start.Self);
            Assert.Null(start.LostLogGroup);
            Assert.Equal(data, DataIn(files, isQuarantined: true));
            Assert.Empty(DataIn(files, isQuarantined: false));
            Assert.False(files.Exists(Incarnations));
        });
    }

    [Fact]
    public void Interrupted_quarantine_without_peers_never_starts_as_a_voter()
    {
        RunOnce(New);
        _files.DeleteDurably(Path.GetFullPath("/data/member/metadata.json"));
        foreach (MemoryFileSystem crashed in CrashesDuring(_files, () => Start(_files, New, Quorum(A))))
        {
            Exception? failure = Record.Exception(() => Assert.NotNull(Start(crashed, New).LostLogGroup));
            Assert.True(failure is null or StartRefusedException, failure?.ToString());
        }
    }

    [Fact]
    public void Recovery_with_its_marker_deleted_is_still_pending()
    {
        Start(_files, Existing, Quorum(A)).Dispose();
        _files.Delete(PathOf("lost-log"));
        using MemberStart start = Start(_files, Existing);
        Assert.NotNull(start.LostLogGroup);
        start.Directory.RecordLogRecovered();
        Assert.False(Inspect(_files).HasLostLog);
    }

    // Beside peers that lag, the other files would pass for those of an interrupted first join.
    [Fact]
    public void Recovery_writes_its_marker_before_its_members_file() => Assert.DoesNotContain(
        CrashesDuring(_files, () => Start(_files, Existing, Quorum(A))),
        static crashed => crashed.Exists(PathOf("members")) && !crashed.Exists(PathOf("lost-log")));

    [Fact]
    public void Recovery_that_restarts_stores_the_peers_list_and_tells_its_learners_from_its_voters()
    {
        var learner = Founder("d") with { IsLearner = true };
        Start(_files, Existing, Quorum(A)).Dispose();

        using MemberStart start = Start(_files, Existing, Quorum(A, learner));

        Assert.NotNull(Inspect(_files).Known!.Find(learner.Id));
        Assert.Equal(learner.Id, Assert.Single(start.LostLogGroup!.Learners));
    }

    [Fact]
    public void Recovery_under_another_id_keeps_no_incarnations()
    {
        RunOnce(New);

        using MemberStart start = Start(_files, Existing, Quorum(Successor with { Name = "a" }));

        Assert.Equal((Successor.Id, true), (start.Self, start.Directory.HasLostLog));
        Assert.False(_files.Exists(Incarnations));
    }

    [Fact]
    public void Successor_in_a_directory_without_metadata_keeps_no_incarnations()
    {
        RunOnce(New);
        _files.DeleteDurably(PathOf("metadata.json"));

        using MemberStart start = Start(_files, Existing, Quorum(Successor));

        Assert.Equal((Successor.Id, false), (start.Self, _files.Exists(Incarnations)));
    }

    [Fact]
    public void Restart_makes_the_marker_of_a_killed_process_durable()
    {
        RunOnce(New);
        _files.Create(PathOf("lost-log")).Dispose();

        Start(_files, New).Dispose();

        Assert.True(_files.DurableCopy().Exists(PathOf("lost-log")));
    }

    [Fact]
    public void Member_that_knows_of_its_removal_does_not_start()
    {
        using (MemberStart start = Start(_files, New))
        {
            (start.Members with { Known = (From(B) with { Removed = [A.Id] }).Table }).Write(start.Directory);
        }

        Assert.Throws<MemberRemovedException>(() => Start(_files, New));
    }

    [Fact]
    public void Wal_directory_of_a_running_process_is_not_quarantined()
    {
        StartupSettings settings = New with { WalDirectory = "/wal" };
        RunOnce(settings);
        using IDisposable running = _files.Lock(Path.GetFullPath("/wal"));
        int operations = _files.History().Length;
        Assert.Throws<DirectoryLockedException>(() => Start(_files, settings with { DataDirectory = "/other" }, Quorum(A)));
        Assert.Equal(operations, _files.History().Length);
    }

    private static string[] DataIn(MemoryFileSystem files, bool isQuarantined) =>
    [
        .. files.Files
            .Where(file => Path.GetExtension(file.Key) is ".wal" or ".seg")
            .Where(file => PartsOf(file.Key).Contains(QuarantineIn(files)) == isQuarantined)
            .Select(static file => $"{Path.GetFileName(file.Key)} {Crc32C.Compute(file.Value.Bytes)}")
            .Order(StringComparer.Ordinal),
    ];

    // A crash before a quarantine has moved anything uses up its number, so the data is in the first one that completed.
    private static string QuarantineIn(MemoryFileSystem files) =>
        files.Files.Keys.Order(StringComparer.Ordinal).Select(PartsOf)
            .FirstOrDefault(static parts => parts is [.., "reason"])?[^2] ?? "damaged-1";

    private static string[] PartsOf(string path) => path.Split(Path.DirectorySeparatorChar);

    private void RunOnce(StartupSettings settings, bool losesLog = false)
    {
        using MemberStart start = Start(_files, settings);
        Write(start, records: 7);
        DurableFiles.Replace(_files, Path.GetFullPath("/data/member/segments/0000000000000001.seg"), "records"u8);
        DurableFiles.Replace(_files, Incarnations, "peers"u8);
        if (losesLog)
        {
            start.Directory.MarkLogLost("rolled back");
        }
    }

    // The repeated start crashes at every step too.
    private void AfterEveryCrash(StartupSettings settings, PeerMemberList[] peers, Action<MemoryFileSystem, MemberStart> check)
    {
        List<MemoryFileSystem> crashes = CrashesDuring(_files, () => check(_files, Start(_files, settings, peers)));
        foreach (MemoryFileSystem crashed in crashes)
        {
            var again = new List<MemoryFileSystem>();
            crashed.Before = _ => again.Add(crashed.Copy());
            check(crashed, Start(crashed, settings, peers));
            again.ForEach(files => check(files, Start(files, settings, peers)));
        }

        using var last = DataDirectory.Lock(_files.DurableCopy(), settings.DataDirectory, settings.WalDirectory);
        Assert.Equal(DirectoryCondition.Intact, DirectoryInspector.Inspect(last).Condition);
    }
}
