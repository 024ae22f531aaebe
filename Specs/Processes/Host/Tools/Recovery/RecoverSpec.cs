using System.Text;
using ActorEtcd.Apply;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Tools.Init;
using ActorEtcd.Host.Tools.Platform;
using ActorEtcd.Host.Tools.Recovery.Installing;
using ActorEtcd.Host.Tools.Restore;
using ActorEtcd.Persistence.EtcdData;
using ActorEtcd.Persistence.Files;
using ActorEtcd.Specs.Host.Tools.Recovery;
using ActorEtcd.Specs.Host.Tools.Restore;
using ActorEtcd.Specs.Processes.Host.Cluster;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;
using static ActorEtcd.Specs.Host.Tools.Recovery.RecoverTool;

namespace ActorEtcd.Specs.Processes.Host.Tools.Recovery;

/// <summary>The command's flags and outputs, with a backup that has a new key in each of revisions 2 to 4.</summary>
public sealed class RecoverSpec : IAsyncLifetime, IDisposable
{
    private const long Billion = 1_000_000_000;
    private const string Unseen = "has not seen";

    private readonly TempDir _dir = new();
    private string _lastObject = "";

    private string From => $"--from={At("back, up")}";

    public async Task InitializeAsync()
    {
        using var backup = new ScriptedBackup(Directory.CreateDirectory(At("back, up")).FullName);
        await backup.CheckpointAsync();
        await backup.UploadAsync(ScriptedBackup.Puts(2, 3));
        _lastObject = await backup.UploadAsync(ScriptedBackup.Puts(4));
        await backup.CloseAsync();
        InitCommand.Run(["--member=m1=10.0.0.1,m2=10.0.0.2", "--out", At("cluster")], DateTimeOffset.UtcNow);
    }

    public Task DisposeAsync() => Task.CompletedTask;

    public void Dispose() => _dir.Dispose();

    [Fact]
    public async Task Recovery_without_a_yes_or_an_output_writes_nothing()
    {
        var before = Fingerprint(_dir.Path);
        Assert.Contains("3 keys at revision 4", (await RunAsync(From)).Succeeded(), StringComparison.Ordinal);
        (await RunAsync("no\n"u8.ToArray(), From, "--out", At("cluster"))).Failed("nothing was written");
        (await RunAsync(From, "--data-dir", At("data"))).Failed("nothing was written");
        (await RunAsync(From, "--yes", "--out=")).Failed("--out is empty", CtlExit.BadArguments);
        Assert.Equal(before, Fingerprint(_dir.Path));
    }

    [Theory]
    [InlineData("--to-revision=3")]
    [InlineData("--to-time=2024-05-01T12:00:02Z")]
    public async Task Members_of_an_earlier_state_get_one_id_and_a_compacted_revision_above_the_latest(string target)
    {
        HashSet<string?> ids = [];
        foreach (var name in new[] { "a", "b" })
        {
            var result = await RunAsync(
                "yes\n"u8.ToArray(),
                [
                    From, target, "-wjson", "--data-dir", At(name), "--name", name,
                    "--initial-cluster=a=http://a:1,b=http://b:1", $"--initial-advertise-peer-urls=http://{name}:1",
                ]);
            ids.Add(result.Report().GetProperty("clusterId").GetString());
            var (keys, view) = Read(At(name));
            Assert.Equal((2, Billion + 4, Billion + 4), (keys.Length, view.Revision, view.CompactRevision));
        }

        Assert.Single(ids);
    }

    [Fact]
    public async Task Damaged_backup_is_used_only_with_the_printed_flags()
    {
        File.Delete(_lastObject);
        string[] command = [From, "--yes", "--data-dir", At("data")];
        var refusal = await RunAsync(command);
        refusal.Failed("is damaged");
        var flags = refusal.Output.TrimEnd().Split('\n')[^1].Trim().Split(' ');
        (await RunAsync([.. command, .. flags[..2]])).Failed("is damaged");
        (await RunAsync([.. command, .. flags])).Succeeded();
        Assert.Equal(2, Read(At("data")).Keys.Length);
    }

    [Theory]
    [InlineData("m1=10.0.0.8,m2=10.0.0.9")]
    [InlineData("m1=10.0.0.2,m2=10.0.0.1")]
    [InlineData("m1=10.0.0.1")]
    public async Task Other_members_get_folders_with_the_former_settings(string members)
    {
        await File.AppendAllLinesAsync(At("cluster/m1/etcd.conf"), ["ETCD_METRICS=extensive", "ETCD_STANDBY_OF=x:1"]);
        await File.AppendAllLinesAsync(At("cluster/m1/etcd.conf"), ["ETCD_FORCE_NEW_CLUSTER=true"]);
        await BundleAsync($"--member={members}");
        PlannedMember[] wanted = [.. members.Split(',').Select(PlannedMember.Parse)];
        var cluster = string.Join(',', wanted.Select(static member => $"{member.Name}={member.PeerUrl}"));
        foreach (var member in wanted)
        {
            var settings = SettingsText.Read(At($"cluster/{member.Name}/etcd.conf"));
            Assert.Equal(member.PeerUrl, settings["ETCD_INITIAL_ADVERTISE_PEER_URLS"]);
            Assert.Equal(cluster, settings["ETCD_INITIAL_CLUSTER"]);
            Assert.Equal("existing", settings["ETCD_INITIAL_CLUSTER_STATE"]);
            Assert.Equal("extensive", settings["ETCD_METRICS"]);
            Assert.Null(settings["ETCD_STANDBY_OF"]);
            Assert.Null(settings["ETCD_FORCE_NEW_CLUSTER"]);
        }

        Assert.Equal(
            string.Join(',', wanted.Select(static member => member.ClientUrl)),
            SettingsText.Read(At("cluster/admin/env"))["export ETCDCTL_ENDPOINTS"]);
        Assert.True(File.Exists(At($"cluster/recovery-{Billion + 4}/former/m2/peer-key.pem")));
    }

    [Fact]
    public async Task Install_that_is_repeated_outdated_incomplete_or_beside_a_running_member_changes_nothing()
    {
        var (first, second, third) = (await BundleAsync(), await BundleAsync(), await BundleAsync());
        (await InstallAsync(second)).Succeeded();
        var before = Fingerprint(At("host"));
        Assert.Contains("already installed", (await InstallAsync(second)).Succeeded(), StringComparison.Ordinal);
        (await InstallAsync(first, "--replace-unseen")).Failed($"reached revision {(2 * Billion) + 4}");
        (await InstallAsync(third[..^1])).Failed("ends early");
        (await InstallAsync([.. third[..^1], (byte)~third[^1]])).Failed("is corrupt");
        (await InstallAsync([.. third[..99], (byte)~third[99], .. third[100..]])).Failed("is corrupt");
        using (DirectoryLock.Acquire(At("host/data/member")))
        {
            (await InstallAsync(third)).Failed("a member is running");
            (await InstallAsync(second)).Succeeded();
        }

        Assert.Equal(before, Fingerprint(At("host")));
    }

    [Theory]
    [InlineData("--yes")]
    [InlineData("--to-revision=3")]
    public async Task Install_over_data_that_was_no_source_must_be_asked_for(string recover)
    {
        (await RunAsync(From, "--yes", "--bump-revision=1", "--data-dir", At("host/data"))).Succeeded();
        (await InstallAsync(await BundleAsync(recover))).Failed(Unseen);
        (await InstallAsync(await BundleAsync(recover))).Failed(Unseen);
        (await InstallAsync(await BundleAsync(recover), "--replace-unseen")).Succeeded();
        var printed = (await RunAsync(From, "--yes", "--out", At("cluster"), "--replace-unseen")).Succeeded();
        Assert.Contains("install --replace-unseen <", printed, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("snap/db")]
    [InlineData("segments/0000000000000001.seg")]
    [InlineData("wal/0000000000000000-0000000000000000.wal")]
    public async Task Install_over_files_that_it_cannot_read_must_be_asked_for(string name)
    {
        var file = new FileInfo(At($"host/data/member/{name}"));
        file.Directory!.Create();
        await File.WriteAllTextAsync(file.FullName, new string('x', 999));
        var bundle = await BundleAsync();
        (await InstallAsync(bundle)).Failed(Unseen);
        (await InstallAsync(bundle, "--replace-unseen")).Succeeded();
    }

    [Fact]
    public async Task Install_from_a_damaged_copy_replaces_only_data_with_the_same_damage()
    {
        (await RunAsync(From, "--yes", "--data-dir", At("host/data"))).Succeeded();
        await DirectoryCopy.MakeAsync(At("host/data"), At("copy"));
        Directory.Delete(At("copy/member/segments"), recursive: true);
        var bundle = await BundleAsync("--from", At("copy"), "--choose", At("copy"), "--accept-loss");
        (await InstallAsync(bundle)).Failed(Unseen);
        Directory.Delete(At("host/data/member/segments"), recursive: true);
        (await InstallAsync(bundle)).Succeeded();
    }

    [Fact]
    public async Task Install_over_the_writes_of_a_timeline_that_was_passed_over_needs_that_timeline_intact()
    {
        var backup = Directory.CreateDirectory(At("later")).FullName;
        var settings = MemberSettings.Alone(_dir.Path, "m1") with { DataDir = At("host/data") };
        await ServeAsync(settings, "put a 1");
        await DirectoryCopy.MakeAsync(settings.DataDir, At("old"));
        await ServeAsync(settings, "put b 1");
        await using (var member = new ActorEtcdProcess(settings with { ExtraArguments = ["--backup-url", backup] }))
        {
            await member.StartAndWaitAsync();
            await Poll.UntilAsync("the backup", TimeSpan.FromMinutes(1), async () =>
                (await RunAsync("--from", backup)).Output.Contains("2 keys at", StringComparison.Ordinal));
            await member.KillAsync();
        }

        string[] flags = ["--from", backup, "--from", At("old"), "--choose", At("old")];
        var whileIntact = await BundleAsync(flags);
        foreach (var pieces in Directory.GetDirectories(backup, "segments", SearchOption.AllDirectories))
        {
            Array.ForEach(Directory.GetFiles(pieces), static piece => File.WriteAllText(piece, "corrupt"));
        }

        (await InstallAsync(await BundleAsync(flags))).Failed(Unseen);
        (await InstallAsync(whileIntact)).Succeeded();
    }

    [Fact]
    public async Task Install_over_an_earlier_attempt_needs_the_source_of_that_attempt()
    {
        (await RunAsync(From, "--yes", "--data-dir", At("survivor"))).Succeeded();
        string[] survivor = ["--from", At("survivor"), "--choose", At("survivor")];
        (await InstallAsync(await BundleAsync(survivor))).Succeeded();
        (await InstallAsync(await BundleAsync())).Failed(Unseen);
        (await InstallAsync(await BundleAsync(survivor))).Succeeded();
    }

    [Fact]
    public async Task Install_over_a_source_that_has_since_only_restarted_and_answered_reads_succeeds()
    {
        var settings = MemberSettings.Alone(_dir.Path, "m1") with { DataDir = At("host/data") };
        await ServeAsync(settings, "role add reader");
        (await InstallAsync(await BundleAsync())).Failed(Unseen);
        var bundle = await BundleAsync("--from", settings.DataDir, "--choose", settings.DataDir);
        await ServeAsync(settings, "role list", "auth status", "alarm list");
        (await InstallAsync(bundle)).Succeeded();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [InlineData(false, "wal", "snap", "segments")]
    public async Task Install_that_fails_at_any_step_can_be_repeated_and_keeps_every_old_file_and_link(
        bool hasSeparateWal, params string[] links)
    {
        var wal = hasSeparateWal ? At("host/wal") : null;
        await File.AppendAllLinesAsync(At("cluster/m1/etcd.conf"), [$"ETCD_WAL_DIR={wal}"]);
        var (old, next) = (await BundleAsync("--to-revision=2"), await BundleAsync("--member=m1=10.0.0.1"));
        for (var (failAt, hasFailed) = (0, true); hasFailed; failAt++)
        {
            (await InstallAsync(old)).Succeeded();
            foreach (var link in links)
            {
                Directory.Move(At($"host/data/member/{link}"), At($"host/{link}"));
                Directory.CreateSymbolicLink(At($"host/data/member/{link}"), $"../../{link}");
            }

            var before = Contents();
            var left = failAt;
            using var input = new MemoryStream(next);
            var quiet = new RestoreProgress(static _ => { });
            var install = new HostInstall(MemberBundle.Read(input), At("host/etc"), new ServiceAccount(null), quiet)
            {
                DataDirectory = At("host/data"),
                BeforeStep = () => left = left > 0 ? left - 1 : throw new TimeoutException(),
            };
            hasFailed = Record.Exception(() => install.Run(CancellationToken.None)) is TimeoutException;
            Assert.True(hasFailed || failAt > 0);
            (await InstallAsync(next)).Succeeded();
            Assert.Equal(3, Read(At("host/data"), wal).Keys.Length);
            Assert.Superset(before, Contents());
            Assert.All(links, link => Assert.EndsWith(
                $"host/{link}", new FileInfo(At($"host/data/member/{link}")).LinkTarget, StringComparison.Ordinal));
            Assert.True(hasFailed || hasSeparateWal || Read(At("host/data/before-recovery.2")).Keys.Length == 1);
            Directory.Delete(At("host"), recursive: true);
        }

        HashSet<string> Contents() => [.. Fingerprint(At("host")).Select(static file => Path.GetFileName(file))];
    }

    [Fact]
    public async Task Install_over_an_earlier_attempt_whose_access_was_changed_needs_it_as_a_source()
    {
        var settings = MemberSettings.Alone(_dir.Path, "m1") with { DataDir = At("host/data") };
        await File.AppendAllLinesAsync(
            At("cluster/m1/etcd.conf"), [$"ETCD_INITIAL_ADVERTISE_PEER_URLS={settings.PeerUrl}"]);
        (await InstallAsync(await BundleAsync("--member=m1=10.0.0.1"))).Succeeded();
        await ServeAsync(settings, "role add reader");
        (await InstallAsync(await BundleAsync())).Failed(Unseen);
        (await InstallAsync(await BundleAsync("--from", settings.DataDir, "--choose", settings.DataDir))).Succeeded();
    }

    [Fact]
    public async Task Install_over_writes_after_an_empty_restart_is_refused_even_without_metadata()
    {
        var settings = MemberSettings.Alone(_dir.Path, "m1");
        await ServeAsync(settings, "put a 1", "put a 2", "put a 3", "put a 4");
        await ServeAsync(settings with { DataDir = At("host/data") }, "put b 1");
        string[] original = ["--from", settings.DataDir, "--choose", settings.DataDir];
        var bundle = await BundleAsync(original);
        (await InstallAsync(bundle)).Failed(Unseen);
        await File.WriteAllTextAsync(At("host/data/member/metadata.json"), "corrupt");
        (await InstallAsync(bundle)).Failed(Unseen);
        File.Delete(At("host/data/member/metadata.json"));
        (await InstallAsync(bundle)).Failed(Unseen);
        (await InstallAsync(await BundleAsync([.. original, "--from", At("host/data")]))).Succeeded();
    }

    [Fact]
    public async Task Directory_whose_last_write_looks_torn_is_taken_or_replaced_only_by_choice()
    {
        var settings = MemberSettings.Alone(_dir.Path, "m1") with { DataDir = At("host/data") };
        await ServeAsync(settings, "put b acknowledged");
        var wal = Assert.Single(Directory.GetFiles(Path.Combine(settings.DataDir, "member/wal"), "*.wal"));
        var bytes = await File.ReadAllBytesAsync(wal);
        bytes.AsSpan(bytes.AsSpan().IndexOf("acknowledged"u8)).Clear();
        await File.WriteAllBytesAsync(wal, bytes);

        (await RunAsync("--from", settings.DataDir)).Failed("torn write, and may have had later writes");
        string[] chosen = ["--from", settings.DataDir, "--choose", settings.DataDir];
        Assert.Contains("any change after the end of", (await RunAsync(chosen)).Succeeded(), StringComparison.Ordinal);
        (await InstallAsync(await BundleAsync())).Failed(Unseen);
        (await InstallAsync(await BundleAsync(chosen))).Succeeded();
    }

    [Fact]
    public async Task Install_over_a_member_whose_wal_volume_is_not_mounted_is_refused()
    {
        await ServeAsync(MemberSettings.Alone(_dir.Path, "m1") with { DataDir = At("host/data") }, "put b 1");

        // Before its first checkpoint, a member has all its data in the WAL.
        foreach (var part in (string[])["wal", "snap", "segments"])
        {
            Directory.Delete(At($"host/data/member/{part}"), recursive: true);
            Directory.CreateDirectory(At($"host/data/member/{part}"));
        }

        var bundle = await BundleAsync();
        (await InstallAsync(bundle)).Failed(Unseen);
        (await InstallAsync(bundle, "--replace-unseen")).Succeeded();
    }

    [Fact]
    public async Task Install_that_would_undo_a_revocation_or_rotation_changes_nothing()
    {
        var outdated = await BundleAsync();
        InitCommand.Run(["revoke", "client", "root", "--out", At("cluster")], DateTimeOffset.UtcNow);
        Directory.CreateDirectory(At("host/etc"));
        File.Copy(At("cluster/m1/etcd.conf"), At("host/etc/etcd.conf"));
        File.Copy(At("cluster/m1/revoked.crl"), At("host/etc/revoked.crl"));
        var before = Fingerprint(At("host/etc"));
        (await InstallAsync(outdated, "--replace-unseen")).Failed("revokes certificates");
        Assert.Equal(before, Fingerprint(At("host/etc")));

        foreach (var task in (string[])["renew", "rotate trust", "rotate issue", "rotate retire"])
        {
            outdated = await BundleAsync();
            InitCommand.Run([.. task.Split(' '), "--out", At("cluster")], DateTimeOffset.UtcNow);
            File.Copy(At("cluster/m1/ledger.txt"), At("host/etc/ledger.txt"), overwrite: true);
            (await InstallAsync(outdated, "--replace-unseen")).Failed("outdated folder");
        }

        (await InstallAsync(await BundleAsync())).Succeeded();
    }

    [Theory]
    [InlineData("m1=10.0.0.1,m2=10.0.0.9", "ca", "has no CA")]
    [InlineData("m1=10.0.0.1,notes=10.0.0.9", "admin", "notes exists")]
    [InlineData("m1=10.0.0.1,m2=[fd00::2]", "admin", "mix IPv4 and IPv6")]
    public async Task Members_that_cannot_be_added_leave_the_folder_as_it_is(string members, string moved, string cause)
    {
        Directory.Move(At($"cluster/{moved}"), At("cluster/notes"));
        var before = Fingerprint(At("cluster"));
        var result = await RunAsync(From, "--yes", "--out", At("cluster"), "--member", members);
        Assert.Contains(cause, result.Errors, StringComparison.Ordinal);
        Assert.Equal(before, Fingerprint(At("cluster")));
    }

    [Theory]
    [InlineData("ETCD_CONFIG_FILE=/etc/etcd/etcd.yaml")]
    [InlineData("DAEMON_ARGS=--force-new-cluster")]
    public async Task Setting_that_would_override_the_recovery_is_refused(string setting)
    {
        await File.AppendAllLinesAsync(At("cluster/m2/etcd.conf"), [setting]);
        var before = Fingerprint(At("cluster"));
        var result = await RunAsync(From, "--yes", "--out", At("cluster"));
        Assert.Contains("overrides the recovery's settings", result.Errors, StringComparison.Ordinal);
        Assert.Equal(before, Fingerprint(At("cluster")));
    }

    [Fact]
    public async Task Member_that_joins_is_recorded_for_the_other_hosts()
    {
        var before = await File.ReadAllBytesAsync(At("cluster/m1/ledger.txt"));
        (await RunAsync(From, "--yes", "--out", At("cluster"), "--member=m1=10.0.0.1,m9=10.0.0.9")).Succeeded();
        Assert.True(CertificateLedger.IsOutdated(before, await File.ReadAllBytesAsync(At("cluster/m1/ledger.txt"))));
    }

    [Fact]
    public async Task Member_that_is_left_out_is_named_and_can_be_revoked_without_an_earlier_record()
    {
        Directory.Delete(At("cluster/ca/issued"), recursive: true);
        var result = await RunAsync("yes\n"u8.ToArray(), From, "--out", At("cluster"), "--member=m1=10.0.0.1");
        Assert.Contains("WITHOUT m2", result.All, StringComparison.Ordinal);
        InitCommand.Run(["revoke", "member", "m2", "--out", At("cluster")], DateTimeOffset.UtcNow);
        Assert.Equal(2, Directory.GetFiles(At("cluster/ca/revoked")).Length);
    }

    [Fact]
    public async Task Printed_commands_start_no_member_before_all_are_checked_and_installed() => Assert.Matches(
        @":\n(    ssh \S+ actor-etcd recover check < .* &&\n){2}"
            + @"(    ssh \S+ actor-etcd recover install < .* &&\n){2}    for host in .* systemctl enable ",
        (await RunAsync(From, "--yes", "--out", At("cluster"))).Succeeded());

    [Fact]
    public async Task Check_refuses_what_an_install_would_and_replaces_nothing()
    {
        (await RunAsync(From, "--yes", "--bump-revision=1", "--data-dir", At("host/data"))).Succeeded();
        var (bundle, before) = (await BundleAsync(), Fingerprint(At("host")));
        string[] check = ["check", "--user=", "--config-dir", At("host/etc"), "--data-dir", At("host/data")];
        (await RunAsync(bundle, check)).Failed(Unseen);
        (await RunAsync(bundle, [.. check, "--replace-unseen"])).Succeeded();
        Assert.Equal(before, Fingerprint(At("host")));
    }

    [Theory]
    [InlineData("host/etc")]
    [InlineData("host/mnt")]
    public async Task Check_refuses_a_directory_that_cannot_be_written(string blocked)
    {
        await File.AppendAllLinesAsync(At("cluster/m1/etcd.conf"), [$"ETCD_WAL_DIR={At("host/mnt/wal")}"]);
        var bundle = await BundleAsync();
        string[] check = ["check", "--user=", "--config-dir", At("host/etc"), "--data-dir", At("host/data")];
        (await RunAsync(bundle, check)).Succeeded();

        // Unlike a missing permission, a file in its place stops root too.
        await File.WriteAllTextAsync(At(blocked), "");
        (await RunAsync(bundle, check)).Failed($"cannot write to {At(blocked)}");
    }

    [Theory]
    [InlineData("host/data")]
    [InlineData("host/segments")]
    public async Task Check_refuses_a_volume_that_has_no_space_for_the_segments(string volume)
    {
        Directory.CreateDirectory(At("host/data/member"));
        if (!Directory.Exists(At(volume)))
        {
            Directory.CreateDirectory(At(volume));
            Directory.CreateSymbolicLink(At("host/data/member/segments"), At(volume));
        }

        using var input = new MemoryStream(await BundleAsync());
        var check = new HostInstall(MemberBundle.Read(input), At("host/etc"), new(null), new(static _ => { }))
        {
            DataDirectory = At("host/data"),
            OnlyChecks = true,
            FreeBytes = static _ => 8 << 20,
        };
        var refusal = Assert.Throws<EtcdDataException>(() => check.Run(CancellationToken.None));
        Assert.Matches($"{volume} has .* free, but the install needs", refusal.Message);
    }

    [Theory]
    [InlineData("--member=m1=10.0.0.1 --yes", "", false)]
    [InlineData("--member=m1=10.0.0.1 --yes --copy", "", true)]
    [InlineData("--member=m1=10.0.0.9 --yes --replacement", "", false)]
    [InlineData("--member=m1=10.0.0.9", "yes\nreplacement\n", false)]
    [InlineData("--member=m1=10.0.0.9", "yes\ncopy\n", true)]
    [InlineData("--member=m1=10.0.0.9", "yes\n", null)]
    [InlineData("--member=m1=10.0.0.9 --yes", "", null)]
    public async Task Purpose_is_recorded_and_a_copy_gets_neither_the_backup_nor_the_arbiter_nor_the_hosts(
        string flags, string answers, bool? isCopy)
    {
        string[] shared = ["ETCD_BACKUP_URL", "ETCD_BACKUP_KEY_FILE", "ETCD_ARBITER"];
        await File.AppendAllLinesAsync(At("cluster/m1/etcd.conf"), shared.Select(static name => $"{name}=/etc/etcd/k"));
        await File.WriteAllTextAsync(At("cluster/m1/k"), "secret");
        (await InstallAsync(await BundleAsync())).Succeeded();

        var result = await RunAsync(
            Encoding.ASCII.GetBytes(answers), ["--from", At("host/data"), "--out", At("cluster"), .. flags.Split(' ')]);
        result.Succeeded();
        var bytes = await File.ReadAllBytesAsync(At($"cluster/recovery-{(2 * Billion) + 4}/m1.bundle"));
        using var input = new MemoryStream(bytes);
        var bundle = MemberBundle.Read(input);
        var settings = SettingsText.Decode(bundle.Settings[SettingsText.FileName]);
        var state = ReplicatedStateCodec.Decode(bundle.Cluster.Checkpoint.State.Memory);
        Assert.Equal(isCopy, state.Members.Origin?.IsCopy);
        Assert.Equal(isCopy is null, result.Errors.Contains("neither --replacement nor", StringComparison.Ordinal));
        Assert.All(shared, name => Assert.Equal(isCopy == true, settings[name] is null));
        Assert.Equal(isCopy != true, bundle.Settings.ContainsKey("k"));
        Assert.Equal(isCopy != true, (await InstallAsync(bytes)).ExitCode == 0);
    }

    [Fact]
    public async Task Copy_at_the_address_of_its_original_gets_a_warning_and_no_advice_to_stop_that()
    {
        (await InstallAsync(await BundleAsync())).Succeeded();
        var bundle = await BundleAsync("--copy");
        using (DirectoryLock.Acquire(At("host/data/member")))
        {
            (await InstallAsync(bundle)).Failed("leave it running");
        }

        string[] copy = ["--from", At("host/data"), "--out", At("cluster"), "--copy"];
        (await RunAsync(copy)).Failed("an address of the original");
        var elsewhere = await RunAsync([.. copy, "--member=m1=10.0.0.9"]);
        Assert.DoesNotContain("an address of the original", elsewhere.All, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Default_peer_address_does_not_make_a_replacement()
    {
        (await RunAsync(From, "--yes", "--data-dir", At("first"))).Succeeded();
        var result = await RunAsync("--from", At("first"), "--yes", "--data-dir", At("second"));
        Assert.Contains("neither --replacement nor", result.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Standby_of_the_folder_is_named_before_the_confirmation()
    {
        InitCommand.Run(["standby", "dr", "--member=s1=10.0.1.1", "--out", At("cluster")], DateTimeOffset.UtcNow);
        (await RunAsync(From, "--out", At("cluster"))).Failed($"standby in {At("cluster/dr")} may hold later writes");
    }

    [Fact]
    public async Task Directory_of_a_killed_etcd_is_recovered_and_replaced_unless_it_has_run_since()
    {
        var settings = MemberSettings.Alone(_dir.Path, "m1") with { DataDir = At("host/data") };
        var outdated = await PutAndRecoverAsync("a");
        var current = await PutAndRecoverAsync("b");
        (await RunAsync("--from", At("host/data/member"))).Succeeded();
        (await InstallAsync(outdated)).Failed(Unseen);
        (await InstallAsync(current)).Succeeded();
        Assert.Equal(["a", "b"], Read(settings.DataDir).Keys);

        async Task<byte[]> PutAndRecoverAsync(string key)
        {
            await using var etcd = MemberProcess.Of(ServerKind.Etcd, settings);
            await etcd.StartAndWaitAsync();
            await ServerPair.PutAsync(etcd, key);
            await etcd.KillAsync();
            return await BundleAsync("--from", settings.DataDir, "--choose", settings.DataDir);
        }
    }

    [Fact]
    public async Task Temporary_files_of_a_killed_run_are_deleted_but_not_those_of_a_running_one()
    {
        using var running = new ScratchStore(At("cluster"), new RestoreProgress(static _ => { }));
        var used = Directory.GetDirectories(At("cluster"), "actor-etcd-restore-*");
        string[] left = ["actor-etcd-restore-1/LOCK", "actor-etcd-restore-1/1.seg", "recovery-1/m1.bundle.tmp"];
        foreach (var file in left.Select(name => new FileInfo(At($"cluster/{name}"))))
        {
            file.Directory!.Create();
            await File.WriteAllTextAsync(file.FullName, "1");
        }

        await BundleAsync();
        Assert.Equal(used, Directory.GetDirectories(At("cluster"), "actor-etcd-restore-*"));
        Assert.Empty(Directory.GetFiles(At("cluster/recovery-1")));
    }

    private static async Task ServeAsync(MemberSettings settings, params string[] commands)
    {
        await using var member = new ActorEtcdProcess(settings);
        await member.StartAndWaitAsync();
        foreach (var command in commands)
        {
            (await Etcdctl.RunAsync(member.Endpoint, command.Split(' '))).Succeeded();
        }

        await member.KillAsync();
    }

    private string At(string name) => Path.Combine(_dir.Path, name);

    private async Task<byte[]> BundleAsync(params string[] flags)
    {
        var result = await RunAsync([From, "--out", At("cluster"), "--yes", "-wjson", .. flags]);
        result.Succeeded();
        var revision = result.Report().GetProperty("revision");
        return await File.ReadAllBytesAsync(At($"cluster/recovery-{revision}/m1.bundle"));
    }

    private Task<EtcdctlResult> InstallAsync(byte[] bundle, params string[] flags) => RunAsync(
        bundle, ["install", "--user=", "--config-dir", At("host/etc"), "--data-dir", At("host/data"), .. flags]);
}
