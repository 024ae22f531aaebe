using ActorEtcd.Messages;
using ActorEtcd.Specs.Actors.Apply;
using ActorEtcd.Specs.Host.Tools.Restore;
using ActorEtcd.Specs.Processes.Host.Member.Standby;
using ActorEtcd.Specs.Processes.Host.Member.Standby.Promotion;
using ActorEtcd.Specs.Processes.Host.Tools.Ctl;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Cluster;

/// <summary>Prefix quotas go wherever the data goes, and a release without them refuses that data.</summary>
public sealed class QuotaSurvivalSpec : IDisposable
{
    private readonly TempDir _dir = new();

    [Fact]
    public async Task First_quota_while_a_member_is_down_holds_on_each_after_a_crash()
    {
        await using var cluster = await ThreeNodeCluster.StartAsync(ServerKind.ActorEtcd);
        var (first, last) = (cluster.Members[0], cluster.Members[2]);
        await last.KillAsync();
        await first.UntilAsync("a leader", async () => (await first.TryCtlAsync("put other v")).ExitCode == 0);
        await first.FillAsync();
        await last.StartAndWaitAsync();
        await Task.WhenAll(cluster.Members.Select(static member => member.KillAsync()));
        await cluster.StartAllAsync();
        await Task.WhenAll(cluster.Members.Select(QuotaCtl.AssertFullAsync));
    }

    [Fact]
    public async Task Snapshot_and_salvage_keep_the_quotas_and_etcd_serves_the_snapshot_without_them()
    {
        string file = Path.Combine(_dir.Path, "snapshot.db");
        await using var source = await SingleServer.StartAsync(ServerKind.ActorEtcd, "--compat-version=3.4.23");
        await source.Process.FillAsync();
        await source.Process.AssertFullAsync();
        await source.Process.CtlAsync($"snapshot save {file}");
        await source.Process.KillAsync();
        foreach (var (name, from) in new[] { ("restored", file), ("salvaged", source.Process.Settings.DataDir) })
        {
            var restored = MemberSettings.Alone(_dir.Path, name);
            (await CtlRun.RunAsync(["snapshot", "restore", from, .. BackupTool.FlagsOf(restored)])).Succeeded();
            await AssertStartsFullAsync(restored);
        }

        var settings = MemberSettings.Alone(_dir.Path, "etcd");
        await using var etcd = MemberProcess.Of(ServerKind.Etcd, settings);
        (await Etcdctl.RunAsync(etcd.Endpoint, ["snapshot", "restore", file, .. BackupTool.FlagsOf(settings)])).Succeeded();
        await etcd.StartAndWaitAsync();
        await etcd.CtlAsync("put own/2 v");
        Assert.Equal("own/1\nv\nown/2\nv", await etcd.CtlAsync("get own/ --prefix"));
        (await etcd.TryCtlAsync("quota list")).Failed("has no quotas by prefix");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Backup_replays_a_refused_write_as_refused_and_restores_the_quotas(bool isInCheckpoint)
    {
        var restored = MemberSettings.Alone(_dir.Path);
        Assert.Equal(3, (await BackupTool.RunAsync(["restore", await ArchiveAsync(isInCheckpoint), .. BackupTool.FlagsOf(restored)])).RestoredRevision());
        await AssertStartsFullAsync(restored);
    }

    [Fact]
    public async Task Standby_follows_the_quotas_and_enforces_them_after_its_promotion()
    {
        await using var server = await SingleServer.StartAsync(ServerKind.ActorEtcd);
        var source = server.Process;
        await using var standby = StandbyChecks.StandbyOf(_dir, source.Endpoint);
        await standby.StartAndWaitAsync();
        var ctl = new StandbyCtl(standby.Endpoint);
        await ctl.UntilHealthyAsync();
        (await standby.TryCtlAsync("quota set own/ --keys=5 --command-timeout=5s")).Failed("standby");
        Assert.Equal(2, await standby.MetricAsync(QuotaCtl.Level));
        await source.CtlAsync("quota set own --bytes=1");
        await standby.UntilAsync("the quota", async () => await standby.MetricAsync("actor_etcd_prefix_quotas") == 1);

        await source.CtlAsync("quota delete own");
        await source.FillAsync();
        await ctl.UntilPromotedAsync($"--stop-command={StandbyCtl.KillCommand(source)}");

        await standby.AssertFullAsync();
        Assert.Equal(1, await standby.MetricAsync("actor_etcd_prefix_quotas"));
    }

    public void Dispose() => _dir.Dispose();

    private static async Task AssertStartsFullAsync(MemberSettings settings)
    {
        await using var member = new ActorEtcdProcess(settings);
        await member.StartAndWaitAsync();
        Assert.Equal(4, await member.MetricAsync(QuotaCtl.Level));
        await member.AssertFullAsync();
    }

    private async Task<string> ArchiveAsync(bool isInCheckpoint)
    {
        string url = Directory.CreateDirectory(Path.Combine(_dir.Path, $"backup-{isInCheckpoint}")).FullName;
        using var backup = new ScriptedBackup(url);
        await backup.CheckpointAsync();
        await backup.UploadAsync(AppliedStore.Put("own/1", "v"), new QuotaRequest.SetQuota(new("own/", 1024, 1, 1000)));
        if (isInCheckpoint)
        {
            await backup.CheckpointAsync();
        }

        await backup.UploadAsync(AppliedStore.Put("own/2", "v"), AppliedStore.Put("other", "v"));
        await backup.CloseAsync();
        return url;
    }
}
