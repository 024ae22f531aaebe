using System.Diagnostics;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Google.Protobuf;
using Xunit;

namespace ActorEtcd.Specs.Processes.Chaos.Matrix;

/// <summary>Runs one fault on a cluster of its own, under the Go client's load.</summary>
internal static class MatrixCell
{
    private const string Password = "secret";

    /// <summary>How long the load runs before the fault, and after every member serves again.</summary>
    private static readonly TimeSpan Margin = TimeSpan.FromSeconds(2);

    /// <param name="name">A fault of <see cref="MatrixFaults"/>, a dot, and a setup of <c>run.py</c>.</param>
    /// <param name="folder">Where the logs of the members and the workload are kept.</param>
    public static async Task<CellResult> RunAsync(string name, string folder)
    {
        string[] parts = name.Split('.');
        (string fault, string setup) = (parts[0], parts[1]);
        Directory.CreateDirectory(folder);
        await using MatrixArbiter? arbiter = setup == "pair" ? new MatrixArbiter() : null;
        await using ChaosCluster cluster = await ChaosCluster.StartAsync(SettingsOf(setup, arbiter));
        string[] flags = setup is "5" or "tls" ? await EnableAuthAsync(cluster) : ["--others"];
        await Task.WhenAll(cluster.Members.Select(LinksCountAsync));

        var log = new ChaosLog();
        PairFaults? pair = arbiter is null ? null : new PairFaults(cluster, arbiter, log);
        await using var faults = new MatrixFaults(cluster, log, fault, pair) { IsBehindNginx = setup == "nginx" };
        await faults.PrepareAsync();

        // The client logs in at its endpoints in order, so both systems must get them in the same order of roles.
        MemberProcess[] members = [.. faults.ByRole.Reverse()];
        await using MatrixBalancer? balancer =
            MatrixBalancer.IsSetup(setup) ? await MatrixBalancer.StartAsync(setup, members, folder) : null;
        string[] addresses = balancer?.WorkloadFlags
            ?? ["--endpoints", Urls(members), "--running", Urls(members.Where(one => one.IsRunning))];
        await using GoWorkload workload =
            await GoWorkload.StartAsync(await RevisionAsync(members[^1]) + 1, [.. addresses, .. flags]);
        try
        {
            await Task.Delay(Margin);
            long onset = Stopwatch.GetTimestamp();
            log.Fault($"{fault} at {DateTime.UtcNow:O}, timestamp {onset}; {members[^1].Settings.Name} leads");
            await faults.InjectAsync();
            log.Fault($"healing; the load average is {(await File.ReadAllTextAsync("/proc/loadavg")).Split(' ')[0]}");
            await faults.HealAsync();
            log.Fault("all members serve");
            await Task.Delay(Margin);
            return await workload.FinishAsync(log, onset, folder);
        }
        finally
        {
            await File.WriteAllLinesAsync(Path.Combine(folder, "members.log"), [.. log.Faults, cluster.Logs]);
            await File.WriteAllTextAsync(Path.Combine(folder, "workload.log"), workload.Log + balancer?.Log);
        }
    }

    public static ChaosSettings SettingsOf(string setup, MatrixArbiter? arbiter) => new()
    {
        Seed = 0,
        Length = MatrixFaults.Length,
        Members = setup switch { "pair" => 2, "5" => 5, _ => 3 },
        PeerTls = setup == "tls",
        ClientTls = setup == "tls",
        UsesDefaults = true,
        KeepsClientPorts = true,

        // etcd 3.4 has no pre-vote by default. Dozens of logins at the default cost would disturb the other cells.
        MemberArguments = ["--pre-vote=true", "--bcrypt-cost=4", .. arbiter?.Flags ?? []],
    };

    /// <summary>These bypass the client proxies, so that a dead member refuses connections.</summary>
    private static string Urls(IEnumerable<MemberProcess> members) =>
        string.Join(',', members.Select(member => member.Settings.ListenClientUrl));

    /// <summary>
    /// A new link counts as healthy only after some seconds. Until then, both systems refuse to add a member as
    /// unhealthy. Afterwards they find that its URL is taken, so this changes nothing.
    /// </summary>
    private static async Task LinksCountAsync(MemberProcess member)
    {
        await using EtcdChannel channel = await member.ConnectAsync();
        var add = new MemberAddRequest { PeerURLs = { member.Settings.PeerUrl } };
        await Poll.UntilAsync("healthy links", ChaosCluster.ReadyWithin, async () =>
        {
            var refusal = await Assert.ThrowsAsync<GrpcCallException>(
                () => MemberChanges.AskAsync(channel, MemberChanges.Add, add));
            return refusal.Detail == "etcdserver: Peer URLs already exists";
        });
    }

    private static async Task<long> RevisionAsync(MemberProcess member)
    {
        await using EtcdChannel channel = await member.ConnectAsync();
        var read = new RangeRequest { Key = ByteString.CopyFromUtf8("any") };
        return (await channel.UntilDoneAsync(EtcdMethods.Range, read)).Header.Revision;
    }

    /// <summary>The harness is the user of its certificate, and the workload logs in with a password.</summary>
    /// <returns>The workload's flags.</returns>
    private static async Task<string[]> EnableAuthAsync(ChaosCluster cluster)
    {
        if (cluster.ClientTls is not { } tls)
        {
            return [];
        }

        await using EtcdChannel channel = await cluster.Members[0].ConnectAsync();
        foreach (string user in new[] { "root", "client" })
        {
            var add = new AuthUserAddRequest { Name = user, Password = Password };
            var grant = new AuthUserGrantRoleRequest { User = user, Role = "root" };
            await channel.OnceAsync(AuthMethods.UserAdd, add, "etcdserver: user name already exists");
            await channel.UntilDoneAsync(AuthMethods.UserGrantRole, grant);
        }

        await channel.UntilDoneAsync(AuthMethods.Enable, new AuthEnableRequest());
        await cluster.StartAllAsync();
        return [.. tls.EtcdctlArguments, "--user", $"root:{Password}"];
    }
}
