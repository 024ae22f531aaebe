using ActorEtcd.Specs.Processes.Host.Tools.Ctl;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;

namespace ActorEtcd.Specs.Processes.Host.Member.Standby.Promotion;

/// <summary><c>etcdctl standby</c> at the given endpoints, with timeouts for a busy machine.</summary>
internal sealed class StandbyCtl(string endpoints, params string[] flags)
{
    public static readonly TimeSpan Within = TimeSpan.FromSeconds(120);

    public static string KillCommand(params IEnumerable<MemberProcess> members) => $"kill -9 {string.Join(' ', members.Select(static member => member.ProcessId))}";

    public Task<EtcdctlResult> RunAsync(params string[] arguments) => CtlRun.RunAsync([$"--endpoints={endpoints}", .. flags, .. arguments]);

    public Task<EtcdctlResult> PromoteAsync(params string[] arguments) => RunAsync(["standby", "promote", "--step-timeout=60s", .. arguments]);

    /// <summary>Waits for a status without problems.</summary>
    public Task<string> UntilHealthyAsync() => Poll.UntilAsync<string>("a healthy standby", Within, async () => (await RunAsync("standby", "status")).Succeeded());

    /// <summary>Promotes as an operator would, who runs the command again if a leader change has interrupted it.</summary>
    public async Task<string> UntilPromotedAsync(params string[] arguments)
    {
        await UntilHealthyAsync();
        var result = await PromoteAsync(["--yes", .. arguments]);
        return (result.All.Contains("the standby failed", StringComparison.Ordinal) ? await PromoteAsync(["--yes", .. arguments]) : result).Succeeded();
    }
}
