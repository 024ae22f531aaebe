using ActorEtcd.Host.Member.Lifecycle;
using ActorEtcd.Persistence.DataDir;
using ActorEtcd.Specs.Host.Server;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Persistence.Support;
using ActorEtcd.Specs.Processes.Host.Server;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Tools.Ctl;

public sealed class V2BackupSpec : IDisposable
{
    private static readonly Dictionary<string, string> Environment = new() { ["ETCDCTL_API"] = "2" };

    private readonly TempDir _dir = new();

    public void Dispose() => _dir.Dispose();

    [Theory]
    [InlineData(ServerKind.ActorEtcd)]
    [InlineData(ServerKind.Etcd)]
    public async Task Backup_of_a_stopped_member_begins_a_new_cluster_with_its_keys(ServerKind kind)
    {
        MemberSettings settings = MemberSettings.Alone(_dir.Path, "source");
        string copy = Path.Combine(_dir.Path, "copy");
        string[] backup = ["backup", "--data-dir", settings.DataDir + "/", "--backup-dir", copy + "/", "--with-v3"];
        await using (var source = MemberProcess.Of(kind, settings))
        {
            await source.StartAndWaitAsync();
            (await Etcdctl.UntilTakenAsync(source.Endpoint, "put", "k", "v")).Succeeded();
            if (kind == ServerKind.Etcd)
            {
                EtcdctlResult refused = await CtlRun.RunAsync(backup, environment: Environment);
                Assert.Equal(1, refused.ExitCode);
                Assert.Contains(" use", refused.Errors, StringComparison.Ordinal);
            }

            await source.KillAsync();
        }

        EtcdctlResult done = await CtlRun.RunAsync(backup, environment: Environment);
        Assert.True(done.ExitCode == 0, done.Errors);
        MemberSettings begun = MemberSettings.Alone(copy, "begun") with { DataDir = copy, ExtraArguments = ["--force-new-cluster"] };
        await using var copied = new ActorEtcdProcess(begun);
        await copied.StartAndWaitAsync();
        Assert.Equal("k\nv", (await Etcdctl.UntilTakenAsync(copied.Endpoint, "get", "k")).Succeeded());
    }

    [Fact]
    public async Task Backup_of_a_member_under_load_has_every_earlier_write_and_no_gap()
    {
        using var source = new Node();
        using var copy = new Node();
        string[] flags = ["--snapshot-count=200", "--wal-dir", Path.Combine(source.Directory, "wal")];
        await using ServerRun running = await source.ServeAsync(flags);
        await using EtcdChannel channel = await source.ConnectAsync();
        int written = 0;
        for (; written < 250; written++)
        {
            await Node.PutAsync(channel, $"k{written:000000}", "v");
        }

        int acknowledged = written;
        string wal = Path.Combine(copy.Directory, "wal");
        Task<EtcdctlResult> backup = CtlRun.RunAsync(
            ["backup", "--data-dir", source.DataDir, "--wal-dir", flags[^1], "--backup-dir", copy.DataDir, "--backup-wal-dir", wal], environment: Environment);
        for (; !backup.IsCompleted; written++)
        {
            await Node.PutAsync(channel, $"k{written:000000}", "v");
        }

        EtcdctlResult done = await backup;
        Assert.True(done.ExitCode == 0, done.Errors);
        Assert.Equal([copy.MemberDir], Directory.GetFileSystemEntries(copy.DataDir));
        await using ServerRun restored = await copy.ServeAsync("--force-new-cluster", "--wal-dir", wal);
        string[] content = await copy.ContentAsync();
        Assert.InRange(content.Length, acknowledged, written);
        Assert.Equal(Enumerable.Range(0, content.Length).Select(static i => $"k{i:000000}=v"), content);
    }

    [Fact]
    public async Task Backup_of_a_running_member_with_peers_cannot_vote_but_can_begin_a_new_cluster()
    {
        string copy = Path.Combine(_dir.Path, "copy");
        MemberSettings settings;
        await using (ThreeNodeCluster cluster = await ThreeNodeCluster.StartAsync(ServerKind.ActorEtcd))
        {
            (await Etcdctl.UntilTakenAsync(cluster.Endpoints, "put", "k", "v")).Succeeded();
            MemberProcess leader = await cluster.LeaderAsync();
            (await Etcdctl.UntilTakenAsync(leader.Endpoint, "put", "later", "v")).Succeeded();
            settings = leader.Settings;
            EtcdctlResult done = await CtlRun.RunAsync(["backup", "--data-dir", settings.DataDir, "--backup-dir", copy], environment: Environment);
            Assert.True(done.ExitCode == 0, done.Errors);
        }

        using (var data = StoredFiles.OpenDirectory(copy))
        {
            Assert.True(DirectoryInspector.Inspect(data) is { Condition: DirectoryCondition.Intact, HasLostLog: true });
        }

        await using var copied = new ActorEtcdProcess(settings with { DataDir = copy, ExtraArguments = ["--force-new-cluster"] });
        await copied.StartAndWaitAsync();
        Assert.Equal("k\nv", (await Etcdctl.UntilTakenAsync(copied.Endpoint, "get", "k")).Succeeded());
    }

    [Fact]
    public async Task Backup_of_a_running_member_with_a_corrupt_file_fails_and_leaves_no_backup()
    {
        using var source = new Node();
        await using ServerRun running = await source.ServeAsync();
        await source.PutAsync("k", "a value to find in the log");

        // Each append rewrites the log's last block, which would repair the change.
        await source.PutAsync("later", new string('v', 16 * 1024));
        using (var log = File.OpenHandle(Directory.GetFiles(Path.Combine(source.MemberDir, "wal"), "*.wal").Single(), FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite))
        {
            byte[] start = new byte[64 * 1024];
            RandomAccess.Read(log, start, 0);
            RandomAccess.Write(log, "A"u8, start.AsSpan().IndexOf("a value to find"u8));
        }

        EtcdctlResult failed = await CtlRun.RunAsync(["backup", "--data-dir", source.DataDir, "--backup-dir", _dir.Path], environment: Environment);

        Assert.Equal(1, failed.ExitCode);
        Assert.Contains("no valid copy", failed.Errors, StringComparison.Ordinal);
        Assert.Empty(Directory.GetFileSystemEntries(_dir.Path));
    }
}
