using System.Net;
using System.Text.Json.Nodes;
using ActorEtcd.Specs.Host.Member.Api;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Host.Tools.Restore;
using ActorEtcd.Specs.Processes.Host.Member.Standby;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Tools.Ctl;

/// <summary><c>etcdctl quota</c> against real servers, and what each kind of client sees of a quota.</summary>
public sealed class QuotaCommandsSpec
{
    [Fact]
    public async Task Full_prefix_refuses_every_write_path_until_its_quota_is_deleted()
    {
        await using var server = await SingleServer.StartAsync(ServerKind.ActorEtcd);
        var member = server.Process;
        await member.FillAsync();
        await member.AssertFullAsync();

        (await Etcdctl.RunAsync(member.Endpoint, "put", "own/2", "v")).Failed($"code = ResourceExhausted desc = {QuotaCtl.Full}");
        (await Etcdctl.RunAsync(member.Endpoint, "lock", "own/lock", "true")).Failed(QuotaCtl.Full);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        foreach (string path in (string[])["kv/put", "lock/lock", "election/campaign"])
        {
            using var body = new StringContent(path == "kv/put" ? """{"key":"b3duLzI="}""" : """{"name":"b3duLzI="}""");
            using var response = await http.PostAsync($"http://{member.Endpoint}/v3/{path}", body);
            Assert.Equal(QuotaCtl.Full, (string?)JsonNode.Parse(await response.Content.ReadAsStringAsync())!["message"]);
            Assert.Equal(path == "kv/put" ? HttpStatusCode.TooManyRequests : HttpStatusCode.InternalServerError, response.StatusCode);
        }

        await using var app = await Instance.ConnectAsync(member.Settings.ClientUrl);
        var refusal = await Assert.ThrowsAsync<EtcdException>(() => app.Etcd.PutAsync("own/2", "v"));
        Assert.Equal((EtcdError.PrefixQuotaExceeded, "prefix \"own/\" is limited to 1 keys"), (refusal.Error, refusal.Reason));

        Assert.Matches("100% .* 1 of 1 .* own/", await member.CtlAsync("top"));
        Assert.Equal(1024, (int)JsonNode.Parse(await member.CtlAsync("quota get own/ -w json"))!["quotas"]![0]!["max_bytes"]!);
        Assert.Equal((1.0, 7.0), (await member.MetricAsync("actor_etcd_prefix_quota_max_use_ratio"), await member.MetricAsync("actor_etcd_prefix_quota_refusals_total")));
        Assert.DoesNotContain("own/", await http.GetStringAsync($"http://{member.Endpoint}/metrics"), StringComparison.Ordinal);
        Assert.Empty(await member.CtlAsync("alarm list"));

        await member.CtlAsync("quota delete own/");
        await app.Etcd.PutAsync("own/2", "v");
    }

    [Fact]
    public async Task Refused_commands_keep_the_feature_level_and_an_accepted_one_is_audited()
    {
        await using var server = await SingleServer.StartAsync(ServerKind.ActorEtcd, GuardedServer.CheapHashes, "--audit-log=log");
        var member = server.Process;
        (await member.TryCtlAsync("quota set own/")).Failed("at least one of", exitCode: 128);
        (await member.TryCtlAsync("quota set own/ --bytes=99999999999GiB")).Failed("invalid --bytes", exitCode: 128);
        (await member.TryCtlAsync("quota set own/ --keys=-1")).Failed("not negative");
        (await member.TryCtlAsync("quota set  --keys=1")).Failed("1 to 256 bytes");
        (await member.TryCtlAsync("quota delete own/")).Failed("has no quota");
        (await member.TryCtlAsync("quota get own/")).Failed("has no quota");
        await GuardedServer.EnableWithUserAsync(server.Channel);
        foreach (string command in (string[])["set own/ --keys=1", "delete own/", "list"])
        {
            (await member.TryCtlAsync($"--user=u:pw quota {command}")).Failed("permission denied");
        }

        Assert.Equal(1, await member.MetricAsync(QuotaCtl.Level));

        (await member.TryCtlAsync("--user=root:root quota set /cp-a --keys=77")).Failed("also covers keys such as \"/cp-aa\"", exitCode: 0);
        Assert.Equal(4, await member.MetricAsync(QuotaCtl.Level));
        await member.UntilLoggedAsync("\"max_keys\":77");
    }
}
