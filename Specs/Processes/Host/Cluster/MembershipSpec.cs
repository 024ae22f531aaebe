using ActorEtcd.Specs.Processes.Host.Tools.Ctl;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Cluster;

/// <summary>Adding, removing, updating and losing members, driven by the real etcdctl.</summary>
[StartsEarly]
public sealed class MembershipSpec
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(2);

    /// <summary>etcd requires 5 s of cluster health between membership changes.</summary>
    private static readonly int MembersMax = SpecEnvironment.Length(brief: 3, full: 5);

    [Fact]
    public async Task Voters_added_at_once_are_refused_before_they_cost_the_quorum()
    {
        await using ThreeNodeCluster cluster = await ThreeNodeCluster.StartAsync(ServerKind.ActorEtcd);
        await cluster.GuardAsync(async () =>
        {
            await Poll.UntilAsync("an addition to be accepted", WaitTimeout, async () =>
            {
                var results = await Task.WhenAll(Enumerable.Range(0, 8).Select(
                    number => Etcdctl.RunAsync(cluster.Members[number % 3].Endpoint, "member", "add", $"new{number}", $"--peer-urls=http://127.0.0.1:{FreePorts.Next()}")));
                return results.Any(static result => result.ExitCode == 0);
            });

            (await Etcdctl.UntilTakenAsync(cluster.Endpoints, "put", "still", "serving")).Succeeded();
        });
    }

    [Fact]
    public async Task Cluster_of_one_grows_and_shrinks_to_one_under_load_and_loses_no_acknowledged_key()
    {
        await using var cluster = await GrowingCluster.StartAsync();
        await cluster.GuardAsync(async () =>
        {
            await using var load = new PutLoad(() => cluster.Members);
            await load.ReachedAsync(300);
            for (int number = 1; number < MembersMax - 1; number++)
            {
                await cluster.AddAsync();
                await load.GoesOnForAsync(300);
            }

            await AddThroughLearningAsync(cluster);
            await load.GoesOnForAsync(300);
            Assert.Equal(MembersMax, (await cluster.ListAsync()).Length);
            while (cluster.Members.Count > 1)
            {
                await cluster.RemoveAsync(cluster.Members[0]);
                await load.GoesOnForAsync(300);
            }

            await load.StopAsync();
            Assert.Single(await cluster.ListAsync());
            await GrowingCluster.HasAsync(cluster.Members[0], load.Acknowledged);
        });
    }

    [Fact]
    public async Task Joining_member_serves_no_client_before_it_has_the_data()
    {
        await using var cluster = await GrowingCluster.StartAsync();
        await cluster.GuardAsync(async () =>
        {
            await cluster.ChangeAsync("put", "kept", "yes");
            MemberProcess first = cluster.Members[0];
            MemberProcess joining = await cluster.AddAsync(asLearner: true);
            await Poll.UntilAsync("the member to know its cluster", WaitTimeout, () => Task.FromResult(File.Exists(Path.Combine(joining.Settings.DataDir, "member", "metadata.json"))));
            first.Pause();
            try
            {
                await Poll.UntilAsync("clients to wait", WaitTimeout, () => Task.FromResult(
                    joining.Log.Contains("clients wait until this member has received the cluster's data", StringComparison.Ordinal)));
            }
            finally
            {
                first.Resume();
            }

            string response = await Poll.UntilAsync("a response", WaitTimeout, async () =>
                await Etcdctl.RunAsync(joining.Endpoint, "get", "kept", "--consistency=s") is { ExitCode: 0 } read ? read.Output : null);
            Assert.Equal("kept\nyes\n", response);
        });
    }

    [Fact]
    public async Task Member_that_has_joined_before_responds_also_without_the_others()
    {
        await using var cluster = await GrowingCluster.StartAsync();
        await cluster.GuardAsync(async () =>
        {
            MemberProcess second = await cluster.AddAsync();
            await cluster.ChangeAsync("put", "kept", "yes");
            await GrowingCluster.HasAsync(second, new Dictionary<string, string> { ["kept"] = "yes" });
            await second.TerminateAsync();
            await cluster.Members[0].KillAsync();

            second.Start();
            await GrowingCluster.HasAsync(second, new Dictionary<string, string>());
        });
    }

    [Fact]
    public async Task Member_that_lost_all_is_replaced_and_a_removed_one_does_not_start_with_its_old_data()
    {
        await using var cluster = await GrowingCluster.StartAsync();
        await cluster.GuardAsync(async () =>
        {
            MemberProcess second = await cluster.AddAsync();
            MemberProcess third = await cluster.AddAsync();
            await cluster.ChangeAsync("put", "kept", "yes");
            await third.KillAsync();
            Directory.Delete(third.Settings.DataDir, recursive: true);
            await cluster.RemoveAsync(third);
            MemberProcess again = await cluster.AddAsync();
            await GrowingCluster.HasAsync(again, new Dictionary<string, string> { ["kept"] = "yes" });

            await cluster.RemoveAsync(second);
            second.Start();
            Assert.Equal(0, await second.WaitForExitAsync());
            Assert.Contains("data-dir used by this member must be removed", second.Log, StringComparison.Ordinal);
            Assert.Equal(2, (await cluster.ListAsync()).Length);
        });
    }

    [Fact]
    public async Task Member_that_moved_comes_back_under_its_new_url()
    {
        await using var cluster = await GrowingCluster.StartAsync();
        await cluster.GuardAsync(async () =>
        {
            await cluster.AddAsync();
            MemberProcess third = await cluster.AddAsync();
            string id = await cluster.IdOfAsync(third);
            await third.TerminateAsync();
            MemberSettings moved = third.Settings with { PeerPort = FreePorts.Next() };
            await cluster.ChangeAsync("member", "update", id, "--peer-urls=" + moved.PeerUrl);
            await using var back = MemberProcess.Of(SpecEnvironment.ServerUnderTest, moved);
            await back.StartAndWaitAsync();
            Assert.Contains(moved.PeerUrl, string.Join('\n', await cluster.ListAsync()), StringComparison.Ordinal);
            await cluster.ChangeAsync("put", "moved", "yes");
            await GrowingCluster.HasAsync(back, new Dictionary<string, string> { ["moved"] = "yes" });
        });
    }

    [Fact]
    public async Task Survivor_continues_alone_with_its_data_by_force_new_cluster()
    {
        await using ThreeNodeCluster cluster = await ThreeNodeCluster.StartAsync(SpecEnvironment.ServerUnderTest);
        await cluster.GuardAsync(async () =>
        {
            await using var load = new PutLoad(cluster);
            await load.ReachedAsync(500);
            await load.StopAsync();
            await ClusterChecks.EveryMemberHasAsync(cluster, load.Acknowledged);
            foreach (MemberProcess member in cluster.Members)
            {
                await member.KillAsync();
            }

            MemberSettings alone = cluster.Members[1].Settings with { ExtraArguments = ["--force-new-cluster"] };
            await using var survivor = MemberProcess.Of(SpecEnvironment.ServerUnderTest, alone);
            await survivor.StartAndWaitAsync();
            await GrowingCluster.HasAsync(survivor, load.Acknowledged);
            string list = (await Etcdctl.UntilTakenAsync(survivor.Endpoint, "member", "list")).Succeeded();
            Assert.Single(list.Split('\n'));
            (await Etcdctl.UntilTakenAsync(survivor.Endpoint, "put", "after", "all")).Succeeded();
        });
    }

    [Fact]
    public async Task Member_whose_flags_do_not_fit_the_running_cluster_says_so_and_exits_with_1()
    {
        await using var cluster = await GrowingCluster.StartAsync();
        await cluster.GuardAsync(async () =>
        {
            using var dir = new TempDir();
            MemberProcess stranger = await cluster.JoinAsync(MemberSettings.Alone(dir.Path, "stranger"), waits: false);
            Assert.Equal(1, await stranger.WaitForExitAsync());
            Assert.Contains("member count is unequal", stranger.Log, StringComparison.Ordinal);
        });
    }

    [Fact]
    public async Task Refusals_have_the_texts_of_etcd()
    {
        await using var cluster = await GrowingCluster.StartAsync();
        await cluster.GuardAsync(async () =>
        {
            string taken = cluster.Members[0].Settings.PeerUrl;
            await RefusedAsync(cluster, "etcdserver: member not found", "member", "remove", "1234");
            await RefusedAsync(cluster, "etcdserver: member not found", "member", "promote", "1234");
            await RefusedAsync(cluster, "etcdserver: member not found", "member", "update", "1234", "--peer-urls=http://127.0.0.1:1");
            await RefusedAsync(cluster, "etcdserver: Peer URLs already exists", "member", "add", "x", "--peer-urls=" + taken);
            string self = await cluster.IdOfAsync(cluster.Members[0]);
            await RefusedAsync(cluster, "etcdserver: can only promote a learner member", "member", "promote", self);
            await RefusedAsync(
                cluster, "etcdserver: re-configuration failed due to not enough started members", "member", "remove", self);
        });
    }

    [Theory]
    [Trait("Category", "Long")]
    [InlineData]
    [InlineData("--user=root:secret")]
    public async Task Our_etcdctl_whose_first_endpoint_is_a_learner_writes_at_the_next(params string[] login)
    {
        await using var cluster = await GrowingCluster.StartAsync();
        await cluster.GuardAsync(async () =>
        {
            var voter = cluster.Members[0];
            var learner = await cluster.AddAsync(asLearner: true);
            await Poll.UntilAsync("the learner to refuse a write", WaitTimeout, async () =>
                (await PutAsync(learner.Endpoint)).Errors.Contains("for learner", StringComparison.Ordinal));

            Assert.Equal("OK", (await PutAsync($"{learner.Endpoint},{voter.Endpoint}")).Succeeded());
        });

        Task<EtcdctlResult> PutAsync(string endpoints) => CtlRun.RunAsync(
            [$"--endpoints={endpoints}", "--dial-timeout=60s", "--command-timeout=60s", .. login, "put", "k", "v"]);
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task Our_etcdctl_whose_first_endpoint_is_a_learner_streams_and_finds_the_leader()
    {
        await using var cluster = await GrowingCluster.StartAsync();
        await cluster.GuardAsync(async () =>
        {
            var voter = cluster.Members[0];
            (await RunAsync(voter.Endpoint, "put", "k", "v")).Succeeded();
            string lease = (await RunAsync(voter.Endpoint, "lease", "grant", "600")).Succeeded().Split(' ')[1];
            string id = (await RunAsync(voter.Endpoint, "member", "list")).Succeeded().Split(',')[0];
            var learner = await cluster.AddAsync(asLearner: true);
            await Poll.UntilAsync("the learner to refuse a read", WaitTimeout, async () =>
                (await RunAsync(learner.Endpoint, "get", "k")).All.Contains("for learner", StringComparison.Ordinal));
            string both = $"{learner.Endpoint},{voter.Endpoint}";

            List<EtcdctlResult> results =
            [
                await RunAsync(both, "get", "k", "--stream"),
                await RunAsync(both, "lease", "keep-alive", "--once", lease),
            ];
            (await RunAsync(voter.Endpoint, "user", "add", "root:secret")).Succeeded();
            (await RunAsync(voter.Endpoint, "auth", "enable")).Succeeded();
            results.Add(await RunAsync(both, "--user=root:secret", "endpoint", "status"));
            results.Add(await RunAsync(both, "--user=root:secret", "top", "--once"));
            results.Add(await RunAsync(both, "--user=root:secret", "move-leader", id));

            Assert.All(results, static result => result.Succeeded());
        });

        static Task<EtcdctlResult> RunAsync(string endpoints, params string[] command) =>
            CtlRun.RunAsync([$"--endpoints={endpoints}", "--dial-timeout=60s", "--command-timeout=60s", .. command]);
    }

    private static async Task AddThroughLearningAsync(GrowingCluster cluster)
    {
        MemberProcess learner = await cluster.AddAsync(asLearner: true);
        string id = await cluster.IdOfAsync(learner);
        var refused = await Etcdctl.RunAsync(learner.Endpoint, ["get", "x"], input: "", TimeSpan.FromSeconds(180));
        Assert.NotEqual(0, refused.ExitCode);
        await cluster.ChangeAsync("member", "promote", id);
        await learner.WaitUntilReadyAsync();
    }

    private static async Task RefusedAsync(GrowingCluster cluster, string text, params string[] arguments)
    {
        EtcdctlResult result = await Etcdctl.UntilTakenAsync(cluster.Endpoints, arguments);
        Assert.NotEqual(0, result.ExitCode);
        Assert.Contains(text, result.Errors, StringComparison.Ordinal);
    }
}
