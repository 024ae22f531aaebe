using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Host.Tools.Restore;
using ActorEtcd.Specs.Processes.Host.Cluster;
using ActorEtcd.Specs.Processes.Host.Member.Standby;
using ActorEtcd.Specs.Processes.Host.Member.Standby.Promotion;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Tools.Restore;

/// <summary><c>backup undo</c> and <c>verify</c> with a timeline that is not the running cluster's whole history.</summary>
public sealed class ForeignTimelineSpec : IDisposable
{
    private readonly TempDir _dir = new();

    private string Url => Path.Combine(_dir.Path, "backup");

    private MemberSettings Settings => MemberSettings.Alone(_dir.Path) with { ExtraArguments = ["--backup-url", Url, "--bcrypt-cost", "4"] };

    public void Dispose() => _dir.Dispose();

    [Fact]
    public async Task Undo_from_an_abandoned_history_with_the_same_ids_is_refused_unless_it_is_named()
    {
        var settings = Settings;
        DateTimeOffset during;
        await using (var abandoned = new ActorEtcdProcess(settings))
        {
            await abandoned.StartAndWaitAsync();
            await abandoned.UntilArchivedAsync(1);
            await abandoned.PutAsync("/a", "same");
            during = DateTimeOffset.UtcNow;
            await abandoned.PutAsync("/a", "abandoned");
            await abandoned.PutAsync("/junk", "abandoned");
            await abandoned.UntilArchivedAsync(4);
            await abandoned.KillAsync();
        }

        Directory.Delete(settings.DataDir, recursive: true);
        await using var member = new ActorEtcdProcess(settings with { ExtraArguments = [] });
        await member.StartAndWaitAsync();
        await member.PutAsync("/a", "same");
        await member.PutAsync("/order", "paid");
        string[] undo = ["undo", Url, "--endpoints", member.Endpoint, "--prefix=/", "--yes"];
        (await BackupTool.RunAsync([.. undo, "--to-revision=3"])).Failed("at revision 3, the two have different keys");
        (await BackupTool.RunAsync([.. undo, $"--to-time={during:O}"])).Failed("which the cluster has not reached");

        await member.PutAsync("/mistake", "made");
        var ctl = new StandbyCtl(member.Endpoint, "--command-timeout=60s", "--dial-timeout=60s");
        (await ctl.RunAsync("compact", "4")).Succeeded();
        (await BackupTool.RunAsync([.. undo, "--to-revision=3"])).Failed("at revision 4, the two have different keys");
        Assert.Equal("paid", (await ctl.RunAsync("get", "/order", "--print-value-only")).Succeeded());

        var named = await BackupTool.RunAsync([.. undo, "--to-revision=3", "--timeline", await TimelineAsync()]);
        Assert.EndsWith("Put back 3 of 3 keys.", named.Succeeded(), StringComparison.Ordinal);
        Assert.Contains("may not be the running cluster's history", named.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Undo_on_a_promoted_standby_takes_neither_its_sources_timeline_for_a_plain_user_nor_one_that_ends_early()
    {
        await using var source = new ActorEtcdProcess(Settings);
        await source.StartAndWaitAsync();
        await source.UntilArchivedAsync(1);
        await source.PutAsync("/a", "1");
        await source.UntilArchivedAsync(2);
        await using var standby = new ActorEtcdProcess(
            MemberSettings.Alone(_dir.Path, "standby") with { ExtraArguments = ["--standby-of", source.Endpoint, "--bcrypt-cost", "4"] });
        standby.Start();
        var ctl = new StandbyCtl(standby.Endpoint, "--command-timeout=60s", "--dial-timeout=60s");
        await ctl.UntilPromotedAsync("--stop-command", StandbyCtl.KillCommand(source));
        await standby.PutAsync("/order", "paid");
        string[] commands =
        [
            "user add root:r", "user grant-role root root", "user add app:a", "role add app", "role grant-permission app --prefix readwrite /",
            "user grant-role app app", "auth enable",
        ];
        foreach (var command in commands)
        {
            (await ctl.RunAsync(command.Split(' '))).Succeeded();
        }

        string[] undo = ["undo", Url, "--endpoints", standby.Endpoint, "--prefix=/", "--yes"];
        (await BackupTool.RunAsync([.. undo, "--user=app:a", "--to-revision=2"])).Failed("no timeline at this URL belongs to the running cluster");
        (await BackupTool.RunAsync([.. undo, "--user=root:r", "--to-time=0s", "--timeline", await TimelineAsync()])).Failed("the differences above may be older");
    }

    [LongFact]
    public async Task Verify_fails_if_the_backup_lacks_only_a_change_of_users()
    {
        await using var member = new ActorEtcdProcess(Settings);
        await member.StartAndWaitAsync();
        await member.PutAsync("/a", "1");
        await member.UntilArchivedAsync(2);
        await member.CallAsync(AuthMethods.RoleAdd, new AuthRoleAddRequest { Name = "archived" });
        (await BackupTool.RunAsync("verify", Url, "--endpoints", member.Endpoint)).Succeeded();

        var stopped = Path.Combine(_dir.Path, "stopped");
        Directory.Move(Url, stopped);
        await member.CallAsync(AuthMethods.RoleAdd, new AuthRoleAddRequest { Name = "lost" });
        (await BackupTool.RunAsync("verify", stopped, "--endpoints", member.Endpoint)).Failed("the cluster's users and roles");
    }

    [LongFact]
    public async Task Verify_fails_if_the_backup_lacks_only_the_end_of_a_lease_and_of_an_alarm()
    {
        await using var member = new ActorEtcdProcess(Settings);
        await member.StartAndWaitAsync();
        await member.PutAsync("/a", "1");
        await member.CallAsync(EtcdMethods.LeaseGrant, new LeaseGrantRequest { ID = 1, TTL = 3600 });
        var alarm = new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Activate, MemberID = 1, Alarm = AlarmType.Corrupt };
        await member.CallAsync(EtcdMethods.Alarm, alarm);
        await member.UntilArchivedAsync(2);
        var intact = await BackupTool.RunAsync("verify", Url, "--endpoints", member.Endpoint);
        Assert.Contains("in: v3 keys, users and roles, lease ids, alarms. Not compared: lease TTLs, v2 keys", intact.Errors, StringComparison.Ordinal);

        var stopped = Path.Combine(_dir.Path, "stopped");
        Directory.Move(Url, stopped);
        alarm.Action = AlarmRequest.Types.AlarmAction.Deactivate;
        await member.CallAsync(EtcdMethods.Alarm, alarm);
        await member.CallAsync(EtcdMethods.LeaseRevoke, new LeaseRevokeRequest { ID = 1 });
        (await BackupTool.RunAsync("verify", stopped, "--endpoints", member.Endpoint)).Failed("the cluster's lease ids, alarms cannot be restored");
    }

    [LongFact]
    public async Task Verify_of_a_cluster_that_has_outlived_the_rollback_of_its_copy_only_warns()
    {
        var settings = Settings;
        await using var original = new ActorEtcdProcess(settings);
        await using var copy = new ActorEtcdProcess(settings with { DataDir = Path.Combine(_dir.Path, "copy") });
        await PutAndCrashAsync(original, revision: 2);
        await DirectoryCopy.MakeAsync(settings.DataDir, copy.Settings.DataDir);
        await PutAndCrashAsync(original, revision: 3);
        await PutAndCrashAsync(copy, revision: 3);

        await original.StartAndWaitAsync();
        string[] verify = ["verify", Url, "--endpoints", original.Endpoint];
        (await BackupTool.RunAsync(verify)).Failed("it lacks the last entries");
        await original.PutAsync("/a", "later");
        await original.UntilArchivedAsync(4);
        var result = await BackupTool.RunAsync(verify);
        result.Succeeded();
        Assert.Contains("another backup URL", result.Errors, StringComparison.Ordinal);
        (await BackupTool.RunAsync("verify", Url)).Failed("a cluster and its copy");

        static async Task PutAndCrashAsync(ActorEtcdProcess member, long revision)
        {
            await member.StartAndWaitAsync();
            await member.PutAsync("/a", member.Settings.DataDir);
            await member.UntilArchivedAsync(revision);
            await member.KillAsync();
        }
    }

    private async Task<string> TimelineAsync() => Assert.Single(await BackupTool.TimelinesAsync(Url)).GetProperty("id").GetString()!;
}
