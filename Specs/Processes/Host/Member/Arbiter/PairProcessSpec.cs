using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Specs.Processes.Host.Cluster;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Google.Protobuf;
using Xunit;
using static ActorEtcd.Specs.Processes.Support.ServerPair;

namespace ActorEtcd.Specs.Processes.Host.Member.Arbiter;

/// <summary>The life of a pair of servers: starts in any order, wrong settings, upgrades and new machines.</summary>
public sealed class PairProcessSpec
{
    [Theory]
    [Trait("Category", "Long")]
    [InlineData(false)]
    [LongInlineData(true)]
    public Task Outdated_member_waits_for_the_holder_and_names_it(bool holderReturnsEmpty) => RunAsync(async pair =>
    {
        var (outdated, holder) = (pair.First, pair.Second);
        await outdated.KillAsync();
        await PutAsync(holder, "alone");
        await holder.KillAsync();
        outdated.Start();
        await UntilLoggedAsync("this member waits for member m2", outdated);
        await ServesNothingAsync(outdated, seconds: SpecEnvironment.Length(1, 10));
        if (holderReturnsEmpty)
        {
            Directory.Delete(holder.Settings.DataDir, recursive: true);
            holder.Start();
            await Task.WhenAll(ServesNothingAsync(outdated, seconds: 15), ServesNothingAsync(holder, seconds: 15));
            return;
        }

        holder.Start();
        await pair.UntilProtectedAsync();
        await HasAsync(outdated, "alone");
    });

    [LongFact]
    public Task Either_member_serves_alone_after_both_were_killed_at_once() => RunAsync(async pair =>
    {
        foreach (var (early, late) in new[] { (pair.First, pair.Second), (pair.Second, pair.First) })
        {
            await PutAsync(late, late.Settings.Name);
            await pair.UntilProtectedAsync();
            early.Pause();
            late.Pause();
            await Task.WhenAll(early.KillAsync(), late.KillAsync());
            early.Start();
            await HasAsync(early, late.Settings.Name);
            late.Start();
        }
    });

    [LongFact]
    public Task Members_with_different_arbiters_are_unprotected_and_only_one_can_continue() => RunAsync(async pair =>
    {
        await pair.Second.KillAsync();
        await PutAsync(pair.First, "leads");
        pair.Flags[0] += "/other";
        pair.Second.Start();
        await UntilLoggedAsync("check that they have the same arbiter setting", pair.Second);
        await UntilLoggedAsync("has not read an open record", pair.First);

        pair.First.Pause();
        await ServesNothingAsync(pair.Second, seconds: 10);
        await pair.Second.KillAsync();
        pair.First.Resume();
        await PutAsync(pair.First, "alone");
    });

    [LongFact]
    public Task Pair_whose_access_has_ended_serves_and_says_why_it_is_unprotected() => RunAsync(async pair =>
    {
        await CtlAsync(pair.Arbiter, "user add root:root", "user grant-role root root", "auth enable");
        await UntilLoggedAsync("user name is empty", pair.First);
        await PutAsync(pair.Second, "together");
        await CtlAsync(pair.Arbiter, "--user=root:root auth disable");
        await pair.UntilProtectedAsync();
    });

    [LongFact]
    public Task Rolling_restart_keeps_serving_also_if_the_peer_needs_a_checkpoint() => RunAsync(
        async pair =>
        {
            foreach (var (stopped, other) in new[] { (pair.First, pair.Second), (pair.Second, pair.First) })
            {
                await stopped.TerminateAsync();
                for (var number = 1; number <= 40; number++)
                {
                    await PutAsync(other, $"{other.Settings.Name}/{number}");
                }

                stopped.Start();
                await HasAsync(stopped, $"{other.Settings.Name}/40");
                await pair.UntilProtectedAsync();
            }
        },
        "--snapshot-count=5",
        "--snapshot-catchup-entries=1");

    [LongFact]
    public Task Machine_is_replaced_and_the_pair_then_grows_to_three() => RunAsync(async pair =>
    {
        await pair.Second.KillAsync();
        await PutAsync(pair.First, "alone");
        await CtlAsync(pair.First, $"member remove {await IdAsync(pair.First, pair.Second)}");
        await using var replacement = await JoinAsync(pair, "m3", pair.First);
        await pair.UntilProtectedAsync();
        await pair.First.KillAsync();
        await HasAsync(replacement, "alone");
        pair.First.Start();
        await pair.UntilProtectedAsync();

        await using var third = await JoinAsync(pair, "m4", pair.First, replacement);
        await Poll.UntilAsync("the deletion of the records", ServerPair.Timeout, async () =>
            (await Etcdctl.RunAsync(pair.Arbiter.Endpoint, "get", "--prefix", "pairs/")).Succeeded().Length == 0);
        await pair.First.KillAsync();
        await HasAsync(third, "alone");
        await replacement.KillAsync();
        await ServesNothingAsync(third, seconds: 5);
    });

    [Fact]
    public async Task Feature_level_rises_only_when_both_members_have_an_arbiter_that_works()
    {
        using var root = new TempDir();
        var (one, other) = (MemberSettings.Alone(root.Path, "m1"), MemberSettings.Alone(root.Path, "m2"));
        List<string> flags = ["--election-timeout=500", "--heartbeat-interval=50"];
        await using var arbiter = new ActorEtcdProcess(MemberSettings.Alone(root.Path, "arbiter"));
        await using ActorEtcdProcess first = MemberOf(one), second = MemberOf(other);
        using var route = new TcpProxy(one.ClientPort) { Mode = TcpProxyMode.Hang };
        await Task.WhenAll(arbiter.StartAndWaitAsync(), first.StartAndWaitAsync(), second.StartAndWaitAsync());
        await PutAsync(first, "early");

        flags.Add($"--arbiter={route.Url}/pairs");
        foreach (var member in new[] { first, second })
        {
            await member.TerminateAsync();
            await member.StartAndWaitAsync();
        }

        route.Cut();
        await UntilLoggedAsync("cannot use the arbiter", first, second);
        route.Heal();
        await UntilLoggedAsync("leads to this cluster itself", first, second);
        var raised = $"actor_etcd_feature_level_in_use {ActorEtcd.Messages.FeatureTable.ArbiterLevel}";
        Assert.DoesNotContain(raised, await UntilAsync(first, "/metrics", "level_in_use"), StringComparison.Ordinal);

        route.SwitchTo(arbiter.Settings.ClientPort);
        route.Break(resetsClient: true, resetsServer: true);
        await UntilAsync(second, "/metrics", raised);
        await UntilAsync(first, "/safe-to-stop", "\"failureTolerance\":1");
        await first.KillAsync();
        await HasAsync(second, "early");

        ActorEtcdProcess MemberOf(MemberSettings settings) => new(settings with
        {
            InitialCluster = $"{one.InitialCluster},{other.InitialCluster}",
            ExtraArguments = flags,
        });
    }

    private static Task UntilLoggedAsync(string text, params MemberProcess[] members) => Poll.UntilAsync(
        text,
        ServerPair.Timeout,
        () => Task.FromResult(members.Any(member => member.Log.Contains(text, StringComparison.Ordinal))));

    private static Task<TimeoutException> ServesNothingAsync(MemberProcess member, int seconds)
        => Assert.ThrowsAsync<TimeoutException>(() => Poll.UntilAsync<RangeResponse>(
            "no read", TimeSpan.FromSeconds(seconds), () => ReadAsync(member, "any")));

    private static async Task HasAsync(MemberProcess member, string key) => Assert.Single(
        (await Poll.UntilAsync<RangeResponse>("a read", ServerPair.Timeout, () => ReadAsync(member, key))).Kvs);

    private static async Task<RangeResponse?> ReadAsync(MemberProcess member, string key)
    {
        var (request, within) = (new RangeRequest { Key = ByteString.CopyFromUtf8(key) }, TimeSpan.FromSeconds(2));
        await using var channel = await member.ConnectAsync(within);
        return await channel.UnaryAsync(EtcdMethods.Range, request, within);
    }

    private static async Task CtlAsync(MemberProcess member, params string[] commands)
    {
        foreach (var command in commands)
        {
            await Poll.UntilAsync<string>(command, ServerPair.Timeout, async () =>
                (await Etcdctl.RunAsync(member.Endpoint, command.Split(' '))).Succeeded());
        }
    }

    private static async Task<string> IdAsync(MemberProcess asked, MemberProcess member)
        => (await Etcdctl.UntilTakenAsync(asked.Endpoint, "member", "list")).Succeeded().Split('\n')
            .Single(line => line.Contains(member.Settings.PeerUrl, StringComparison.Ordinal)).Split(',')[0];

    private static async Task<MemberProcess> JoinAsync(ServerPair pair, string name, params MemberProcess[] voters)
    {
        var settings = MemberSettings.Alone(Path.GetDirectoryName(pair.First.Settings.DataDir)!, name);
        await CtlAsync(pair.First, $"member add {name} --learner --peer-urls={settings.PeerUrl}");
        var joining = settings.Joining(voters.Select(static voter => voter.Settings));
        var joiner = new ActorEtcdProcess(joining with { ExtraArguments = pair.Flags });
        try
        {
            joiner.Start();
            await CtlAsync(pair.First, $"member promote {await IdAsync(pair.First, joiner)}");
            return joiner;
        }
        catch
        {
            await joiner.DisposeAsync();
            throw;
        }
    }
}
