using System.Text;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Processes.Host.Tools.Ctl;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Cluster;

/// <summary><c>etcdctl member safe-to-stop</c> and <c>--auto-promote-learners</c> with real processes.</summary>
public sealed class SafeToStopSpec
{
    private const string Wait = "--wait=120s";

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(120);

    [Fact]
    public async Task Cluster_with_tls_and_auth_is_safe_only_while_the_other_voters_are_ready()
    {
        using var directory = new TempDir();
        using var authority = new TestAuthority(directory.Path, "ca");
        IssuedCertificate issued = authority.Issue("server");
        await using ThreeNodeCluster cluster = await ThreeNodeCluster.StartAsync(
            ServerKind.ActorEtcd,
            settings => settings with
            {
                ClientTls = authority.Http2ClientOptions(),
                PeerScheme = "https",
                InitialCluster = settings.InitialCluster.Replace("http:", "https:", StringComparison.Ordinal),
            },
            $"--cert-file={issued.CertificatePath}",
            $"--key-file={issued.KeyPath}",
            "--peer-auto-tls",
            GuardedServer.CheapHashes);
        await cluster.GuardAsync(async () =>
        {
            MemberProcess victim = await cluster.FollowerAsync();
            MemberProcess[] others = [.. cluster.Members.Where(member => member != victim)];
            (string down, string next) = (victim.Settings.Name, others[0].Settings.Name);
            await using (EtcdChannel channel = await victim.ConnectAsync())
            {
                await GuardedServer.EnableAsync(channel);
            }

            Task<EtcdctlResult> AskAsync(string endpoints, params string[] arguments)
                => CtlRun.RunAsync([$"--endpoints={endpoints}", $"--cacert={authority.Path}", "member", "safe-to-stop", .. arguments]);

            Assert.Contains($"Safe to stop: without {down},", (await AskAsync(victim.Endpoint, Wait)).Succeeded(), StringComparison.Ordinal);

            // No failure detector has to notice the kill first.
            await victim.KillAsync();
            Assert.Equal(1, (await AskAsync(cluster.Endpoints, next)).ExitCode);
            await Poll.UntilAsync("a reason that names the member", Timeout, async () =>
                (await AskAsync(cluster.Endpoints, next)).Errors.Contains($"{down} does not respond", StringComparison.Ordinal));
            SafeToStopReport? report = SafeToStopReport.Read(
                Encoding.UTF8.GetBytes((await AskAsync(cluster.Endpoints, down, Wait, "-w=json")).Succeeded()));
            Assert.True(report is { Safe: true, FailureTolerance: 0, Voters: 3, ReadyVoters: 2 }, report?.ToJson());
            Assert.Equal(CtlExit.BadArguments, (await AskAsync(cluster.Endpoints, "unknown", Wait)).ExitCode);

            victim.Start();
            Assert.Contains($"{down}, voter, ready", (await AskAsync(cluster.Endpoints, next, Wait)).Succeeded(), StringComparison.Ordinal);

            await Task.WhenAll(others.Select(static member => member.KillAsync()));
            EtcdctlResult alone = await AskAsync(victim.Endpoint);
            Assert.Equal(1, alone.ExitCode);
            Assert.Contains("not safe to stop: the member that was asked has", alone.Errors, StringComparison.Ordinal);
        });
    }

    [Fact]
    public async Task Member_that_has_just_started_is_not_ready()
    {
        // A member counts after three election timeouts, which this spec never reaches.
        await using SingleServer server = await SingleServer.StartAsync(ServerKind.ActorEtcd, "--election-timeout=50000");
        using var http = new HttpClient { BaseAddress = new Uri(server.Process.Settings.ClientUrl) };

        SafeToStopReport report = await Poll.UntilAsync("a report with members", Timeout, async () =>
        {
            using HttpResponseMessage response = await http.GetAsync(SafeToStopReport.Path);
            Assert.Equal(503, (int)response.StatusCode);
            return SafeToStopReport.Read(await response.Content.ReadAsByteArrayAsync()) is { Members: [{ Problem: not "is starting" }] } known ? known : null;
        });

        Assert.Equal("has just started", report.Members[0].Problem);
        using HttpResponseMessage misspelt = await http.GetAsync(SafeToStopReport.Path + "?id=1");
        Assert.Equal(400, (int)misspelt.StatusCode);
    }

    [Fact]
    public async Task Command_against_etcd_fails_and_names_the_alternative()
    {
        await using SingleServer etcd = await SingleServer.StartAsync(ServerKind.Etcd);

        EtcdctlResult result = await CtlRun.RunAsync([$"--endpoints={etcd.Process.Endpoint}", "member", "safe-to-stop", "--wait=1h"]);

        Assert.Equal(1, result.ExitCode);
        Assert.Contains("use 'etcdctl endpoint health --cluster'", result.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Learner_that_stays_caught_up_is_promoted_if_the_flag_is_set()
    {
        await using GrowingCluster cluster = await GrowingCluster.StartAsync("--auto-promote-learners", "--election-timeout=500");
        await cluster.GuardAsync(async () =>
        {
            await cluster.AddAsync(asLearner: true);

            await Poll.UntilAsync("the promotion", Timeout, () => Task.FromResult(
                cluster.Members[0].Log.Contains("promoted a learner that has stayed caught up", StringComparison.Ordinal)));
            Assert.Equal(["false", "false"], (await cluster.ListAsync()).Select(static line => line.Split(", ")[^1]));
        });
    }
}
