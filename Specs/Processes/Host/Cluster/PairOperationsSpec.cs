using ActorEtcd.Specs.Processes.Host.Tools.Ctl;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;
using static ActorEtcd.Specs.Processes.Support.ServerPair;

namespace ActorEtcd.Specs.Processes.Host.Cluster;

/// <summary>What an operator sees of a pair with an arbiter, and does to it, with real processes.</summary>
public sealed class PairOperationsSpec
{
    [Fact]
    public Task Pair_without_its_arbiter_is_healthy_but_not_safe_to_stop() => RunAsync(static async pair =>
    {
        await UntilAsync(pair.Second, "/metrics", "actor_etcd_pair_state{state=\"protected\"} 1");
        var report = (await CtlAsync(pair.First, "member", "safe-to-stop", "--wait=90s")).Succeeded();
        Assert.Contains("\nPair: ", report, StringComparison.Ordinal);

        // No periodic read has to notice it first.
        await pair.Arbiter.KillAsync();
        Assert.Equal(1, (await CtlAsync(pair.First, "member", "safe-to-stop")).ExitCode);

        await UntilAsync(pair.First, "/safe-to-stop", "cannot use the arbiter");
        await UntilAsync(pair.First, "/metrics", "actor_etcd_pair_reason{reason=\"arbiter_fails\"} 1");
        await UntilAsync(pair.First, "/health", "\"true\"");
        await UntilAsync(pair.First, "/readyz?verbose", "\nok\n");
    });

    [Fact]
    public Task Outdated_member_names_the_holder_and_serves_only_by_force() => RunAsync(static async pair =>
    {
        await pair.First.KillAsync();
        await PutAsync(pair.Second, "alone");
        await UntilAsync(pair.Second, "/safe-to-stop?member=m1", "\"safe\":true");
        await UntilAsync(pair.Second, "/safe-to-stop", "the pair may need m2");
        await pair.Second.TerminateAsync();

        pair.First.Start();
        await UntilAsync(pair.First, "/health", "RAFT NO LEADER:this member waits for member m2");
        await UntilAsync(pair.First, "/readyz", "waits for member m2");
        await pair.First.KillAsync();

        pair.Flags.Add("--force-new-cluster");
        await pair.First.StartAndWaitAsync();
        await UntilLoggedAsync(pair.First, "this directory may be outdated");
    });

    [Fact]
    public Task Corrupt_member_recovers_from_the_holder_and_outlives_its_stop() => RunAsync(static async pair =>
    {
        await pair.First.KillAsync();
        await PutAsync(pair.Second, "alone");
        Directory.Delete(Path.Combine(pair.First.Settings.DataDir, "member", "wal"), recursive: true);
        await pair.First.StartAndWaitAsync();
        await UntilLoggedAsync(pair.First, "this member votes again");

        await pair.Second.TerminateAsync();

        await PutAsync(pair.First, "later");
        Assert.Contains("alone", (await CtlAsync(pair.First, "get", "alone")).Succeeded(), StringComparison.Ordinal);
    });

    [Fact]
    public Task Holder_removes_its_lost_peer_and_is_protected_by_a_new_one() => RunAsync(static async pair =>
    {
        await pair.Second.KillAsync();
        Directory.Delete(pair.Second.Settings.DataDir, recursive: true);
        await PutAsync(pair.First, "alone");
        var members = (await CtlAsync(pair.First, "member", "list")).Succeeded().Split('\n');
        var lost = members.Single(static line => line.Contains(", m2,", StringComparison.Ordinal)).Split(',')[0];

        (await CtlAsync(pair.First, "member", "remove", lost)).Succeeded();
        (await CtlAsync(pair.First, "member", "add", "m2", $"--peer-urls={pair.Second.Settings.PeerUrl}")).Succeeded();
        pair.Second.Start();

        await pair.UntilProtectedAsync();
    });

    // The longer timeout keeps a pause of a busy machine from looking like a failure.
    [Fact]
    [Trait("Category", "Long")]
    public Task Members_that_stop_at_once_leave_the_record_open() => RunAsync(
        static async pair =>
        {
            await Task.WhenAll(pair.First.TerminateAsync(), pair.Second.TerminateAsync());

            var record = await CtlAsync(pair.Arbiter, "get", "", "--prefix", "--print-value-only");
            Assert.Contains("open", record.Succeeded(), StringComparison.Ordinal);
        },
        "--election-timeout=2000");

    private static Task<EtcdctlResult> CtlAsync(MemberProcess member, params string[] arguments)
        => CtlRun.RunAsync([$"--endpoints={member.Endpoint}", "--command-timeout=60s", .. arguments]);

    private static Task UntilLoggedAsync(MemberProcess member, string text) => Poll.UntilAsync(
        text, ServerPair.Timeout, () => Task.FromResult(member.Log.Contains(text, StringComparison.Ordinal)));
}
