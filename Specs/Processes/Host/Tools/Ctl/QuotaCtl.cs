using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Tools.Ctl;

/// <summary>Steps of the specs of prefix quotas, which fill the prefix own/ with one key.</summary>
internal static class QuotaCtl
{
    public const string Full = "etcdserver: quota exceeded: prefix \"own/\" is limited to 1 keys";
    public const string Level = "actor_etcd_feature_level_in_use";

    public static Task<EtcdctlResult> TryCtlAsync(this MemberProcess member, string command) => CtlRun.RunAsync([$"--endpoints={member.Endpoint}", .. command.Split(' ')]);

    /// <summary>Repeats an idempotent command until it succeeds.</summary>
    public static Task<string> CtlAsync(this MemberProcess member, string command)
        => Poll.UntilAsync<string>(command, TimeSpan.FromSeconds(60), async () => (await member.TryCtlAsync(command)).Succeeded());

    public static async Task FillAsync(this MemberProcess member)
    {
        await member.CtlAsync("put own/1 v");
        await member.CtlAsync("quota set own/ --keys=1 --bytes=1KiB --rate=1000");
    }

    public static async Task AssertFullAsync(this MemberProcess member)
    {
        Assert.Matches("100% +70 B of 1.0 KiB +1 of 1 .* 1000/s +own/$", await member.CtlAsync("quota list"));
        await Poll.UntilAsync("the refusal", TimeSpan.FromSeconds(60), async () => (await member.TryCtlAsync("put own/2 v")).Errors.Contains(Full, StringComparison.Ordinal));
    }
}
