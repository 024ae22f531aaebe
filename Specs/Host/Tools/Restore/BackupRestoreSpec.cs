using ActorEtcd.Apply;
using ActorEtcd.Host.Tools.Restore;
using ActorEtcd.Host.Tools.Utl;
using ActorEtcd.Host.Tools.Utl.Backup;
using ActorEtcd.Messages;
using ActorEtcd.Persistence.EtcdData;
using ActorEtcd.Persistence.Import;
using ActorEtcd.Specs.Actors.Apply;
using ActorEtcd.Specs.Host.Member.Import;
using ActorEtcd.Specs.Support;
using Xunit;
using static ActorEtcd.Specs.Host.Tools.Restore.ScriptedBackup;

namespace ActorEtcd.Specs.Host.Tools.Restore;

/// <summary><c>etcdutl backup list</c>, <c>verify</c> and <c>restore</c> on scripted archives, intact and broken.</summary>
public sealed class BackupRestoreSpec : IDisposable
{
    private const string ThreeMembers = "--initial-cluster=default=http://localhost:2380,b=http://127.0.0.1:1,c=http://127.0.0.1:2";

    private readonly TempDir _dir = new();
    private readonly ScriptedBackup _backup;
    private readonly Dictionary<string, string> _files = [];

    public BackupRestoreSpec() => _backup = new ScriptedBackup(Directory.CreateDirectory(Url).FullName);

    private string Url => Path.Combine(_dir.Path, "backup");

    private string DataDir => Path.Combine(_dir.Path, "restored");

    [Fact]
    public async Task Every_revision_and_time_gives_the_state_of_that_moment()
    {
        await WriteNineRevisionsAsync();
        for (var revision = 1; revision <= 9; revision++)
        {
            var time = Start.AddSeconds(revision - 1);
            await AssertRestoresAsync(revision, $"--to-revision={revision}");
            await AssertRestoresAsync(revision, $"--to-time={TimeText.Of(revision % 2 == 0 ? time : time.AddSeconds(1).AddTicks(-1))}");
        }

        await AssertRestoresAsync(9);
        Assert.Contains("warning: the backup ends before", (await AssertRestoresAsync(9, "--to-time", "-1h")).Errors, StringComparison.Ordinal);
        await AssertOffersAsync(9, "revision 10 is not in the backup", "--to-revision=10");
        (await RestoreAsync("--to-time=2020-01-01T00:00:00Z")).Failed("before the oldest restorable state, revision 1 at 2024-05-01T12:00:00Z");
    }

    [Fact]
    public async Task Lease_ends_only_where_the_log_ends_it_and_a_revision_includes_what_preceded_the_next()
    {
        var lease = new LeaseId(5);
        await _backup.CheckpointAsync();
        await _backup.UploadAsync([new LeaseGrantRequest(lease, 1), AppliedStore.Put("lock", "", lease.Value), .. Puts(3), new AuthRequest.RoleAdd("late")]);
        await _backup.UploadAsync([new LeaseRevokeRequest(lease, AppliedStore.Term), .. Puts(5)]);

        await AssertRestoresAsync(3, "--to-revision=3");
        Assert.Equal((true, 1), (Read().Exists(lease), Read().Auth.Roles.Count));
        await AssertRestoresAsync(5);
        Assert.False(Read().Exists(lease));
    }

    [Fact]
    public async Task Cluster_that_was_over_its_quota_is_restored_with_a_warning()
    {
        await _backup.CheckpointAsync();
        await _backup.UploadAsync([.. Puts(2), new AlarmRequest(AlarmAction.Activate, new MemberId(1), AlarmType.NoSpace), .. Puts(3), AppliedStore.Delete("key2")]);
        Assert.Contains("etcdctl alarm disarm", (await AssertRestoresAsync(3)).Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Fenced_source_is_restored_with_a_warning_that_names_the_fence()
    {
        await _backup.CheckpointAsync();
        await _backup.UploadAsync([.. Puts(2), new AlarmRequest(AlarmAction.Activate, new MemberId(7_771_234_567_000_000_001), AlarmType.Corrupt)]);
        var errors = (await RestoreAsync()).Errors;
        Assert.Contains("a standby had fenced the cluster", errors, StringComparison.Ordinal);
        Assert.DoesNotContain("until you run", errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Revision_whose_later_changes_of_users_are_lost_is_restored_with_a_warning_that_names_them()
    {
        await _backup.CheckpointAsync();
        await _backup.UploadAsync([new AuthRequest.UserAdd("gone", "hash"), .. Puts(2)]);
        var lost = await _backup.UploadAsync([new AuthRequest.UserDelete("gone")]);
        await _backup.UploadAsync(Puts(3));
        Assert.DoesNotContain("warning", (await AssertRestoresAsync(2, "--to-revision=2")).Errors, StringComparison.Ordinal);
        File.Delete(lost);

        Assert.Contains("a deleted user", (await AssertRestoresAsync(2, "--to-revision=2")).Errors, StringComparison.Ordinal);
        Assert.NotNull(Read().Auth.FindUser("gone"));
    }

    [Theory]
    [InlineData("6-7", false, 5)]
    [InlineData("6-7", true, 5)]
    [InlineData("8-9", false, 7)]
    [InlineData("8-9", true, 7)]
    [InlineData("header", true, 5)]
    public async Task Missing_or_corrupt_object_is_reported_with_the_last_restorable_revision(string name, bool isCorrupt, int last)
    {
        await WriteNineRevisionsAsync();
        Break(_files[name], isCorrupt);
        var reason = isCorrupt ? $"{Path.GetFileName(_files[name])} is corrupt" : "are missing from";

        (await BackupTool.RunAsync("verify", Url)).Failed(reason);

        // A run without a header may be a fork's, so what is left must be named.
        var named = $"--timeline={Assert.Single(await BackupTool.TimelinesAsync(Url)).GetProperty("id").GetString()}";
        string[] flags = name == "header" ? [named] : [];
        Assert.Matches($"last restorable revision (before it )?is {last}\\b", (await BackupTool.RunAsync("verify", Url, named)).Failed(reason));
        await AssertOffersAsync(last, reason, flags);
        await AssertOffersAsync(last, reason, [.. flags, $"--to-revision={last + 1}"]);
        await AssertOffersAsync(last, reason, [.. flags, "--to-time=1h ago", "--skip-hash-check"]);
    }

    [Fact]
    public async Task Restore_needs_nothing_from_before_the_newest_checkpoint()
    {
        await WriteNineRevisionsAsync();
        File.Delete(_files["2-3"]);
        await AssertRestoresAsync(9);
        await AssertOffersAsync(1, "are missing from", "--to-revision=4");
        (await BackupTool.RunAsync("verify", Url)).Failed("are missing from");

        await _backup.PruneAsync();
        Assert.False(File.Exists(_files["4-5"]));
        (await BackupTool.RunAsync("verify", Url)).Succeeded();
        await AssertRestoresAsync(5, "--to-revision=5");
        (await RestoreAsync("--to-revision=4")).Failed("before the oldest restorable state, revision 5");
    }

    [Theory]
    [InlineData("piece", false)]
    [InlineData("piece", true)]
    [InlineData("manifest", true)]
    public async Task Broken_checkpoint_is_reported_and_an_older_one_gives_the_same_cluster(string name, bool isCorrupt)
    {
        await WriteNineRevisionsAsync();
        var id = (await RestoreAsync(ThreeMembers)).RestoredClusterId();
        Assert.NotEqual(id, (await RestoreAsync(ThreeMembers, "--to-revision=8")).RestoredClusterId());
        Break(_files[name], isCorrupt);

        var result = await AssertRestoresAsync(9, ThreeMembers);
        Assert.Equal(id, result.RestoredClusterId());
        Assert.Contains(Path.GetFileName(_files[name]), result.Errors, StringComparison.Ordinal);
        (await BackupTool.RunAsync("verify", Url)).Failed(Path.GetFileName(_files[name]));

        Break(_files["first manifest"], isCorrupt: true);
        (await RestoreAsync()).Failed("no checkpoint before the latest state is intact");
        Assert.False(Directory.Exists(DataDir));
    }

    [Fact]
    public async Task Target_in_a_gap_is_refused_and_both_sides_restore()
    {
        await WriteNineRevisionsAsync();
        _backup.Apply(Puts(10, 11));
        await _backup.CheckpointAsync();
        await _backup.UploadAsync(Puts(12));

        await AssertOffersAsync(9, "is in a gap of the backup, which resumes at revision 11", "--to-revision=10");
        await AssertOffersAsync(9, "is in a gap", "--to-time=2024-05-01T12:00:08.5Z");
        await AssertRestoresAsync(11, "--to-revision=11");
        await AssertRestoresAsync(12);
        var verified = await BackupTool.RunAsync("verify", Url);
        Assert.Equal($"{_backup.Timeline}, 2024-05-01T12:00:11Z, {_backup.Hashes[12].Hash}, 12, -1", verified.Succeeded());
        Assert.Contains("warning: the cluster recorded a gap", verified.Errors, StringComparison.Ordinal);

        var table = (await BackupTool.RunAsync("list", Url)).Succeeded().Split('\n')[3..^1].Select(static row => row.Split('|', StringSplitOptions.TrimEntries)[3..6]);
        Assert.Equal([["restorable", "1", "9"], ["gap", "9", "11"], ["restorable", "11", "12"]], table);
        var listed = Assert.Single(await BackupTool.TimelinesAsync(Url));
        Assert.Equal("2024-05-01T12:00:10Z", listed.GetProperty("gaps")[0].GetProperty("toTime").GetString());
        Assert.InRange(listed.GetProperty("bytes").GetInt64(), 1, SizeOf(Url));
    }

    [Fact]
    public async Task Replay_that_differs_from_the_archived_hashes_is_refused_unless_accepted()
    {
        await _backup.CheckpointAsync();
        await _backup.UploadAsync(Puts(2, 3));
        _backup.Source.Applier.Apply(_backup.Source.EntryOf(new AuthRequest.RoleAdd("unlogged")));
        await _backup.UploadAsync([new LeaseGrantRequest(new LeaseId(5), 10), .. Puts(4)]);

        (await BackupTool.RunAsync("verify", Url)).Failed("does not match the archived hashes");
        await AssertOffersAsync(2, "does not match the archived hashes");
        Assert.Contains("warning: the restored state", (await AssertRestoresAsync(4, "--skip-hash-check")).Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Checkpoint_that_differs_from_the_log_before_it_fails_verification()
    {
        await WriteNineRevisionsAsync();
        await _backup.CheckpointAsync(static store => store with { Segments = [] });
        (await BackupTool.RunAsync("verify", Url)).Failed("lead to different keys at revision 9");
    }

    [Fact]
    public async Task Url_with_several_timelines_is_listed_instead_of_guessed()
    {
        await WriteNineRevisionsAsync();
        using var empty = new ScriptedBackup(Url);
        await empty.CheckpointAsync();

        var refusal = await RestoreAsync("--to-revision=9");
        refusal.Failed("2 timelines fit");
        Assert.All([empty.Timeline, _backup.Timeline], id => Assert.Contains(id, refusal.Errors, StringComparison.Ordinal));
        (await RestoreAsync("--timeline=")).Failed("there is no timeline");
        await AssertRestoresAsync(9, "--timeline", _backup.Timeline[..10].ToUpperInvariant());
        Assert.Equal(2, (await BackupTool.RunAsync("verify", Url)).Succeeded().Split('\n').Length);
    }

    [Fact]
    public async Task Encrypted_backup_needs_its_key_and_is_not_passed_over_for_a_readable_one()
    {
        var key = Path.Combine(_dir.Path, "key");
        await File.WriteAllTextAsync(key, new string('k', 64));
        using var encrypted = new ScriptedBackup(Url, key);
        await encrypted.CheckpointAsync();
        await encrypted.UploadAsync(Puts(2));
        (await RestoreAsync()).Failed("--backup-key-file");
        Assert.Equal(2, (await RestoreAsync("--backup-key-file", key)).RestoredRevision());

        await _backup.CheckpointAsync();
        (await RestoreAsync()).Failed("may be another timeline");
    }

    [Fact]
    public async Task Snapshot_file_has_the_reported_revision_and_replaces_no_file()
    {
        await WriteNineRevisionsAsync();
        var file = Path.Combine(_dir.Path, "state.db");
        Assert.Equal(7, (await BackupTool.RunAsync("restore", Url, "--snapshot-file", file, "--to-time=2024-05-01T14:00:06+02:00")).RestoredRevision());
        (await BackupTool.RunAsync("restore", Url, "--snapshot-file", file)).Failed("exists");
        Assert.Equal(["backup", "state.db"], Directory.GetFileSystemEntries(_dir.Path).Select(Path.GetFileName).Order(StringComparer.Ordinal));

        await Restored.RestoreAsync(MemberSettings.Alone(_dir.Path, "restored"), file);
        Assert.Equal(_backup.Hashes[7], Read().Store.View.HashKv(0));
    }

    [Fact]
    public async Task Snapshot_file_passes_the_status_check_only_intact_or_as_a_plain_database()
    {
        await WriteNineRevisionsAsync();
        var file = Path.Combine(_dir.Path, "state.db");
        (await BackupTool.RunAsync("restore", Url, "--snapshot-file", file)).Succeeded();
        var intact = await File.ReadAllBytesAsync(file);
        byte[] flipped = [.. intact];
        flipped[intact.AsSpan().IndexOf("value9"u8)] ^= 1;

        Check(intact);
        Check(intact[..^32]);
        Assert.Throws<EtcdDataException>(() => Check(flipped));
        Assert.Throws<EtcdDataException>(() => Check(intact[..^10]));
        Assert.Throws<EtcdDataException>(() => Check([.. intact, 0]));

        void Check(byte[] bytes)
        {
            File.WriteAllBytes(file, bytes);
            UtlCommands.OpenVerified(file).Dispose();
        }
    }

    [Theory]
    [InlineData("--to-revision=3", 3 + (2 * BumpRequest.DefaultAmount))]
    [InlineData("--to-revision=3 --bump-revision=0", 3 + BumpRequest.DefaultAmount)]
    public async Task Snapshot_file_is_restored_above_a_later_bump_that_the_backup_knows(string flags, long revision)
    {
        await _backup.CheckpointAsync();
        await _backup.UploadAsync(Puts(2, 3, 4));
        await _backup.UploadAsync([new BumpRequest(BumpRequest.DefaultAmount), .. Puts(5)]);
        var file = Path.Combine(_dir.Path, "state.db");

        (await BackupTool.RunAsync(["restore", Url, "--snapshot-file", file, .. flags.Split(' ')])).Succeeded();
        await Restored.RestoreAsync(MemberSettings.Alone(_dir.Path, "restored"), file, BumpRequest.DefaultAmount);

        Assert.Equal((revision, (ulong)revision), (Read().Store.Revision, Read().V2.State.Index));
    }

    [Fact]
    public async Task Long_log_takes_the_space_of_its_live_data()
    {
        const int Count = 72;
        await _backup.CheckpointAsync();
        for (var revision = 2; revision <= Count; revision++)
        {
            await _backup.UploadAsync(AppliedStore.Put("key", new string('v', 1 << 20)), new CompactionRequest(revision));
        }

        await AssertRestoresAsync(Count);
        Assert.InRange(SizeOf(DataDir), 1 << 20, 32 << 20);
    }

    [Fact]
    public async Task Standby_restores_only_to_states_that_its_source_had()
    {
        await _backup.CheckpointAsync();
        await _backup.UploadAsync(StandbySalvageSpec.FirstCopy[..^1]);
        (await RestoreAsync()).Failed("had not finished its first copy");

        await _backup.UploadAsync(StandbySalvageSpec.FirstCopy[^1], StandbySalvageSpec.CatchUp);
        await _backup.CheckpointAsync();
        await AssertRestoresAsync(2);
        Assert.Null(Read().Standby);

        await _backup.UploadAsync(StandbySalvageSpec.CatchUpCommit);
        await AssertRestoresAsync(10);
        await AssertOffersAsync(2, "never was at revision 9", "--to-revision=9");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Lease_of_a_standby_is_listed_unless_its_ttl_was_copied(bool isCopied)
    {
        await _backup.CheckpointAsync();
        await _backup.UploadAsync([.. StandbySalvageSpec.FirstCopy, StandbySalvageSpec.Lock]);
        if (isCopied)
        {
            await _backup.UploadAsync(new StandbyRequest.Leases([new SourceLease(new LeaseId(0x4d), 3600)], []));
        }

        var result = await RestoreAsync();
        Assert.Equal((3, !isCopied), (result.RestoredRevision(), result.Errors.Contains("get one hour: 000000000000004d", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Time_before_the_promotion_of_a_standby_is_refused_because_the_source_may_have_been_ahead()
    {
        await _backup.CheckpointAsync();
        await _backup.UploadAsync([.. StandbySalvageSpec.FirstCopy, StandbySalvageSpec.CatchUp, StandbySalvageSpec.CatchUpCommit]);
        await AssertOffersAsync(10, "its source was then at revision 10 or a later one", "--to-time=1h");
        await _backup.UploadAsync([new StandbyRequest.ForcePromotion(1), .. Puts(11, 12)]);

        await AssertOffersAsync(2, "its source was then at revision 2 or a later one", $"--to-time={TimeText.Of(Start.AddSeconds(3))}");
        (await RestoreAsync($"--to-time={TimeText.Of(Start)}")).Failed("had not finished its first copy");
        await AssertRestoresAsync(11, $"--to-time={TimeText.Of(Start.AddSeconds(7))}");
    }

    [Fact]
    public async Task Mistaken_command_line_is_refused_before_anything_is_written()
    {
        (await RestoreAsync()).Failed("there is no backup at this URL");
        await WriteNineRevisionsAsync();
        (await RestoreAsync("--to-revision=3", "--to-time=1h")).Failed("exclude each other", 128);
        (await RestoreAsync("--to-revision=0")).Failed("at least 1");
        (await RestoreAsync("--to-time=")).Failed("expected a date", 128);
        (await RestoreAsync("--mark-compacted")).Failed("--mark-compacted required", 128);
        (await RestoreAsync("--snapshot-file=x")).Failed("--data-dir does not apply", 128);
        (await BackupTool.RunAsync("verify", Url, "--scratch-dir", DataDir)).Failed("is not a directory");
        (await BackupTool.RunAsync("verify")).Failed("requires exactly one argument", 128);
        (await BackupTool.RunAsync("--data-dir", "a", "--backup-dir", "b")).Failed("ETCDCTL_API=2 etcdctl backup");
        var absolute = (await RestoreAsync(ThreeMembers, "--to-time=5m ago")).Failed("a different time on each member", 128);
        Assert.False(Directory.Exists(DataDir));

        Assert.Equal(9, (await BackupTool.RunAsync([.. BackupTool.CommandIn(absolute), "--bump-revision=1000", "--mark-compacted"])).RestoredRevision());
        (await BackupTool.RunAsync("restore", Url, "--data-dir", DataDir)).Failed("not empty");
        Assert.Equal((1009, 1009), (Read().Store.Revision, Read().Store.CompactRevision));
    }

    [Theory]
    [InlineData("--to-revision=9", BumpRequest.DefaultAmount)]
    [InlineData("--mark-compacted", BumpRequest.DefaultAmount)]
    [InlineData("--bump-revision=5", 5)]
    [InlineData("--bump-revision=0", 0)]
    [InlineData("--mark-compacted=false", 0)]
    public async Task Revision_is_raised_and_compacted_unless_a_flag_turns_that_off(string flag, long bump)
    {
        await WriteNineRevisionsAsync();

        (await BackupTool.RunAsync("restore", Url, "--data-dir", DataDir, flag)).Succeeded();

        var store = Read().Store;
        Assert.Equal((9 + bump, bump > 0), (store.Revision, store.CompactRevision == store.Revision));
        Assert.Equal(bump > 0, Read().V2.State.Index >= 9 + (ulong)bump);
    }

    [Theory]
    [InlineData(0, 1)]
    [InlineData(100_000, 1)]
    [InlineData(BumpRequest.DefaultAmount - 10, 2)]
    [InlineData(BumpRequest.DefaultAmount + 10, 2)]
    [InlineData(3 * BumpRequest.DefaultAmount, 4)]
    public void Bump_passes_earlier_restores_and_is_the_same_while_the_backup_grows(long laterRevisions, long steps)
        => Assert.Equal(steps * BumpRequest.DefaultAmount, BackupRestoreCommand.BumpOver(laterRevisions));

    public void Dispose()
    {
        _backup.Dispose();
        _dir.Dispose();
    }

    private static long SizeOf(string directory) => Directory.GetFiles(directory, "*", SearchOption.AllDirectories).Sum(static file => new FileInfo(file).Length);

    private static void Break(string file, bool isCorrupt)
    {
        var bytes = File.ReadAllBytes(file);
        File.Delete(file);
        if (isCorrupt)
        {
            bytes[bytes.Length / 2] ^= 1;
            File.WriteAllBytes(file, bytes);
        }
    }

    // Checkpoints at revisions 1 and 5, and a log object for every two revisions.
    private async Task WriteNineRevisionsAsync()
    {
        _files["first manifest"] = (await _backup.CheckpointAsync()).Manifest;
        _files["2-3"] = await _backup.UploadAsync(Puts(2, 3));
        _files["4-5"] = await _backup.UploadAsync(Puts(4, 5));
        var (header, manifest, piece) = await _backup.CheckpointAsync();
        (_files["header"], _files["manifest"], _files["piece"]) = (header, manifest, piece!);
        _files["6-7"] = await _backup.UploadAsync(Puts(6, 7));
        _files["8-9"] = await _backup.UploadAsync(Puts(8, 9));
        await _backup.CloseAsync();
    }

    private Applier Read() => Restored.Read(new ImportPaths(DataDir, null)).Applier;

    private Task<EtcdctlResult> RestoreAsync(params string[] flags)
    {
        if (Directory.Exists(DataDir))
        {
            Directory.Delete(DataDir, recursive: true);
        }

        return BackupTool.RunAsync(["restore", Url, "--data-dir", DataDir, BackupTool.NoBump, .. flags]);
    }

    private async Task<EtcdctlResult> AssertRestoresAsync(long revision, params string[] flags)
    {
        var result = await RestoreAsync(flags);
        Assert.Equal(revision, result.RestoredRevision());
        Assert.Equal(_backup.Hashes[revision], Read().Store.View.HashKv(0));
        return result;
    }

    /// <summary>The restore is refused and leaves nothing, and the command in its message restores the revision.</summary>
    private async Task AssertOffersAsync(long revision, string reason, params string[] flags)
    {
        var message = (await RestoreAsync(flags)).Failed(reason);
        Assert.False(Directory.Exists(DataDir));
        Assert.Equal(revision, (await BackupTool.RunAsync(BackupTool.CommandIn(message))).RestoredRevision());
        Assert.Equal(_backup.Hashes[revision], Read().Store.View.HashKv(0));
    }
}
