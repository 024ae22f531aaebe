using System.Globalization;
using System.Text.Json.Nodes;
using ActorEtcd.Host.Server;
using ActorEtcd.Host.Tools.Utl;
using ActorEtcd.Persistence.Import;
using ActorEtcd.Specs.Host.Member.Import;
using ActorEtcd.Specs.Host.Tools.Restore;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Host.Formats;

/// <summary>The directories, snapshots and backups that each release has left in <c>record.sh</c>.</summary>
public sealed class RecordedDataSpec
{
    private const string Addresses = "the recorded loopback addresses";
    private const string Answers = "member.answers";
    private const string PairAnswers = "pair.answers";

    public static TheoryData<string> Since(string first) => Recording.Since(first);

    [Fact]
    public void Every_earlier_release_is_recorded()
    {
        var current = typeof(EtcdServer).Assembly.GetName().Version!;
        Assert.All(
            Enumerable.Range(1, current.Minor - 1),
            static minor => Assert.Contains($"0.{minor}.0", Recording.Releases));
    }

    // A member that has space clears the alarm as soon as it runs.
    [Theory]
    [MemberData(nameof(Since), "0.1.0")]
    public void Salvage_of_a_killed_member_reaches_the_alarm_at_the_end_of_its_log(string release)
    {
        using var recording = new Recording(release, "member");

        var (applier, _) = Restored.Read(new ImportPaths(recording.At("member"), null));

        Assert.Equal(1UL, Assert.Single(applier.Alarms).Member.Value);
    }

    [LinuxTheory(Addresses)]
    [MemberData(nameof(Since), "0.1.0")]
    public async Task Killed_member_is_whole_and_stays_so_after_a_write_and_a_restart(string release)
    {
        using var recording = new Recording(release, "member");
        Assert.NotEmpty(Directory.GetFiles(recording.At("member/member/snap"), "*", SearchOption.AllDirectories));
        Assert.Equal(
            recording.IsSince("0.6.0"),
            Directory.GetFiles(recording.At("member/member/segments"), "*.summary").Length > 0);
        await using (var member = await RecordedMember.StartAsync(recording, "member", 1))
        {
            await AssertWholeAsync(recording, member, "keys", "state", "v2", "own");
            (await member.AsRootAsync("alarm", "disarm")).Succeeded();
            await AssertWritableAsync(recording, member);

            // The restart then reads a checkpoint that today's code has made from the old files.
            (await member.AsRootAsync("defrag")).Succeeded();
        }

        await using var restarted = await RecordedMember.StartAsync(recording, "member", 1);
        await AssertWholeAsync(recording, restarted, "keys", "state", "v2");
        Assert.True(await restarted.HasAsync("later"));
    }

    [LinuxTheory(Addresses)]
    [MemberData(nameof(Since), "0.7.0")]
    public async Task Record_of_the_auth_file_tells_declared_users_from_others(string release)
    {
        using var recording = new Recording(release, "member");
        recording.Write("root.txt", "root");
        string file = recording.Write("users.json", """{"prune":true,"users":{"root":{"passwordFile":"root.txt"}}}""");

        await using var member = await RecordedMember.StartAsync(recording, "member", 1, $"--auth-file={file}");

        await Poll.UntilAsync("the removal of the declared user alone", RecordedMember.WaitTimeout, async () =>
            (await member.AsRootAsync("user", "list")).Succeeded() == "root\nuser1\nuser2");
    }

    [LinuxTheory(Addresses)]
    [MemberData(nameof(Since), "0.2.0")]
    public async Task Standby_has_its_keys_without_the_source_and_then_follows_and_is_promoted(string release)
    {
        using var recording = new Recording(release, "member", "standby");
        string[] flags =
        [
            $"--standby-of=http://{recording.Address(1)}:2379", "--standby-user=root",
            $"--standby-password-file={recording.Write("root.txt", "root")}",
        ];
        await using (var standby = await RecordedMember.StartAsync(recording, "standby", 2, flags))
        {
            await standby.LoginAsync();
            await standby.AssertAnswersAsync(Answers, "keys");
            await standby.AssertPutIsRefusedAsync("later", "read-only standby");
            await using (var source = await RecordedMember.StartAsync(recording, "member", 1))
            {
                await source.LoginAsync();
                (await source.AsRootAsync("alarm", "disarm")).Succeeded();
                await source.PutAsync("followed");
                Assert.True(await standby.HasAsync("followed"));
            }

            (await standby.AsRootAsync("standby", "promote", "--force", "--yes")).Succeeded();
        }

        await using var promoted = await RecordedMember.StartAsync(recording, "standby", 2, flags);
        await AssertWholeAsync(recording, promoted, "state");
        await promoted.PutAsync("later");
        Assert.True(await promoted.HasAsync("followed"));
    }

    [LinuxTheory(Addresses)]
    [MemberData(nameof(Since), "0.1.0")]
    public async Task Snapshot_is_restored_whole(string release)
    {
        using var recording = new Recording(release);
        await RestoreAsync(recording, "snapshot", recording.At("snapshot.db"));

        await using var member = await RecordedMember.StartAsync(recording, "restored", 1);
        await AssertWholeAsync(recording, member, "keys", "state");
        await AssertWritableAsync(recording, member);
    }

    [LinuxTheory(Addresses)]
    [MemberData(nameof(Since), "0.2.0")]
    public async Task Encrypted_backup_is_continued_and_restored_whole(string release)
    {
        using var recording = new Recording(release, "member", "backup");
        string url = $"file://{recording.At("backup")}";
        string key = $"--backup-key-file={recording.Write("backup.key", Convert.ToBase64String(new byte[32]) + "\n")}";
        (await BackupTool.RunAsync("verify", url, key)).Succeeded();
        await using (var source = await RecordedMember.StartAsync(
            recording, "member", 1, $"--backup-url={url}", key, "--backup-retention=0"))
        {
            await source.LoginAsync();
            (await source.AsRootAsync("alarm", "disarm")).Succeeded();
            await source.UntilMetricAsync($"actor_etcd_backup_revision {await source.PutAsync("later")}");
        }

        Assert.Single(await BackupTool.TimelinesAsync(url, key));
        await RestoreAsync(recording, "backup", url, key, $"--to-revision={LastRevision(recording, Answers)}");
        await using var member = await RecordedMember.StartAsync(recording, "restored", 1);
        await AssertWholeAsync(recording, member, "keys", "state", "v2");
        await AssertWritableAsync(recording, member);
    }

    [LinuxTheory(Addresses)]
    [MemberData(nameof(Since), "0.2.0")]
    public async Task Plain_backup_of_a_pair_is_restored_whole(string release)
    {
        using var recording = new Recording(release, "pair-backup");
        await RestoreAsync(recording, "backup", $"file://{recording.At("pair-backup")}");

        await using var member = await RecordedMember.StartAsync(recording, "restored", 1);
        await member.AssertAnswersAsync(PairAnswers, "keys");
        Assert.Equal(LastRevision(recording, PairAnswers) + 1, await member.PutAsync("later"));
    }

    [LinuxTheory(Addresses)]
    [MemberData(nameof(Since), "0.5.0")]
    public async Task Recovered_directory_starts_whole_and_keeps_its_origin(string release)
    {
        using var recording = new Recording(release, "recovered");
        await using (var member = await RecordedMember.StartAsync(recording, "recovered", 1))
        {
            await AssertWholeAsync(recording, member, "latest", "state", "v2");
            Assert.InRange(await member.PutAsync("later"), LastRevision(recording, Answers) + 1000, 2000);
        }

        var (applier, losses) = Restored.Read(new ImportPaths(recording.At("recovered"), null));
        Assert.Empty(losses);
        Assert.Equal(
            recording.IsSince("0.6.0") ? HeaderOf(recording, Answers, "cluster_id") : null,
            applier.Members.Origin?.Replaced.Single().ClusterId.ToString(CultureInfo.InvariantCulture));
    }

    [LinuxTheory(Addresses)]
    [MemberData(nameof(Since), "0.1.0")]
    public async Task Two_killed_members_are_a_cluster_again(string release)
    {
        using var recording = new Recording(release, "m1", "m2", "arbiter");
        await using var arbiter = recording.IsSince("0.5.0")
            ? await RecordedMember.StartAsync(recording, "arbiter", 5)
            : null;
        string[] flags = arbiter is null ? [] : [$"--arbiter={arbiter.Url}/pairs"];
        await using var first = await RecordedMember.StartAsync(recording, "m1", 3, flags);
        if (arbiter is not null)
        {
            // Only the recorded claim lets it serve alone.
            Assert.True(await first.HasAsync("alone"));
        }

        await using var second = await RecordedMember.StartAsync(recording, "m2", 4, flags);
        Assert.True(await second.HasAsync("through3"));
        Assert.Equal(LastRevision(recording, PairAnswers) + 1, await second.PutAsync("later"));
        foreach (var member in new[] { first, second })
        {
            Assert.True(await member.HasAsync("later"));
            await member.AssertAnswersAsync(PairAnswers, "keys", "own");
            if (arbiter is not null)
            {
                await member.UntilMetricAsync("""actor_etcd_pair_state{state="protected"} 1""");
            }
        }
    }

    private static async Task AssertWholeAsync(Recording recording, RecordedMember member, params string[] topics)
    {
        foreach (int round in new[] { 1, 2 })
        {
            await member.LoginAsync($"user{round}");
            Assert.True(await member.HasAsync($"key{round}"));
        }

        await member.LoginAsync();
        await member.AssertAnswersAsync(Answers, topics);
        if (recording.IsSince("0.3.0"))
        {
            Assert.Equal(
                [("limited1/", 1L << 20, 1L, 1000L, 1L), ("limited2/", 1L << 20, 1L, 1000L, 1L)],
                (await member.QuotasAsync()).Quotas.Select(
                    static one => (one.Prefix.ToStringUtf8(), one.MaxBytes, one.MaxKeys, one.MaxRate, one.Keys)));
        }
    }

    private static async Task AssertWritableAsync(Recording recording, RecordedMember member)
    {
        Assert.Equal(LastRevision(recording, Answers) + 1, await member.PutAsync("later"));
        if (recording.IsSince("0.3.0"))
        {
            await member.AssertPutIsRefusedAsync("limited1/b", "is limited to 1 key");
        }
    }

    private static async Task RestoreAsync(Recording recording, string tool, params string[] source)
    {
        string peer = $"http://{recording.Address(1)}:2380";
        string[] arguments =
        [
            tool, "restore", .. source, BackupTool.NoBump, $"--data-dir={recording.At("restored")}", "--name=restored",
            $"--initial-cluster=restored={peer}", $"--initial-advertise-peer-urls={peer}",
        ];
        (await BackupTool.CaptureAsync(Stream.Null, console => UtlTool.RunAsync(arguments, "etcdutl", console)))
            .Succeeded();
    }

    private static long LastRevision(Recording recording, string answers)
        => long.Parse(HeaderOf(recording, answers, "revision"), CultureInfo.InvariantCulture);

    private static string HeaderOf(Recording recording, string answers, string field)
        => (string)JsonNode.Parse(File.ReadLines(recording.At(answers)).First())!["answer"]!["header"]![field]!;
}
