using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Actoretcdpb;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Processes.Chaos.Faults;
using ActorEtcd.Specs.Processes.Host.Tools.Ctl;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Google.Protobuf;
using Xunit;
using static ActorEtcd.Specs.Processes.Chaos.FeatureInvariant;
using static ActorEtcd.Specs.Processes.Chaos.RetryExemption;

namespace ActorEtcd.Specs.Processes.Chaos;

/// <summary>A user who keeps running into its quota and its permissions, and the operator who sets them.</summary>
internal sealed class ChaosTenant(ChaosFeatures features, int seed, FeatureInvariant? planted)
{
    public const string Limited = "limited/";

    private const string Forbidden = "~forbidden";
    private const string User = ChaosTls.Tenant;
    private const int KeysMax = 4;

    /// <summary>Larger than the users' window of writes: 512 with quotas, else 1,500 with three members.</summary>
    private int BurstRequests => HasQuotas ? 1200 : 2000;

    private bool HasAuth => features.HasFlag(ChaosFeatures.Auth);

    private bool HasQuotas => features.HasFlag(ChaosFeatures.Quotas);

    public async Task SetUpAsync(ChaosCluster cluster)
    {
        string[] quotas =
        [
            $"quota set {Limited} --keys={KeysMax} --rate=10", $"quota set burst/ --keys={BurstRequests}",
            "quota set queue/ --bytes=1MiB", "quota set leased/ --bytes=1MiB",
        ];
        string[] users =
        [
            "user add root --no-password", "user grant-role root root", $"user add {User} --no-password",
            $"role add {User}", $"role grant-permission {User} readwrite a z", $"user grant-role {User} {User}",
            "auth enable",
        ];
        string[] bug = planted switch
        {
            QuotaHolds => [$"quota set {Limited} --keys={KeysMax + 1}"],
            PermissionHolds => [$"role grant-permission {User} write {Forbidden}"],
            BurstIsServed => ["quota set burst/ --rate=100"],
            _ => [],
        };
        foreach (string command in (HasQuotas ? quotas : []).Concat(HasAuth ? users : []).Concat(bug))
        {
            await Poll.UntilAsync<string>(command, ChaosCluster.ReadyWithin, async () =>
            {
                var result = await CtlRun.RunAsync([.. cluster.ToolFlags, .. command.Split(' ')]);
                return result.Errors.Contains("already exists", StringComparison.Ordinal) ? "" : result.Succeeded();
            });
        }
    }

    public Task RunAsync(ChaosCluster cluster, ChaosLog log, CancellationToken stop)
        => Task.WhenAll(WriteAsync(cluster, log, stop), OperateAsync(cluster, log, stop));

    public void Check(HistoryEvent[] history)
    {
        HashSet<string> keys = [];
        foreach (var change in history.Where(static each => each.Key.StartsWith(Limited, StringComparison.Ordinal)))
        {
            _ = change.Value is null ? keys.Remove(change.Key) : keys.Add(change.Key);
            QuotaHolds.Check(() => Assert.False(HasQuotas && keys.Count > KeysMax, $"{change} exceeds the quota"));
        }

        PermissionHolds.Check(() => Assert.DoesNotContain(history, change => HasAuth && change.Key == Forbidden));
    }

    /// <summary>A healthy member refuses what exceeds the limits, and nothing of a burst within them.</summary>
    public async Task CheckLimitsAsync(MemberProcess member)
    {
        await using var channel = await ChaosClient.ConnectAsTenantAsync(member, ChaosCluster.ReadyWithin);
        if (HasAuth)
        {
            var denial = await Record.ExceptionAsync(() => ProbeAsync(channel, EtcdMethods.Put, PutOf(Forbidden)));
            PermissionHolds.Check(() => Assert.Equal(StatusCode.PermissionDenied, (denial as GrpcCallException)?.Code));
        }

        if (HasQuotas)
        {
            var puts = Enumerable.Range(0, KeysMax + 1)
                .Select(static key => new RequestOp { RequestPut = PutOf($"{Limited}{key}") });
            var refusal = await Record.ExceptionAsync(
                () => ProbeAsync(channel, EtcdMethods.Txn, new TxnRequest { Success = { puts } }));
            string? detail = (refusal as GrpcCallException)?.Detail;
            QuotaHolds.Check(() => Assert.Contains($"\"{Limited}\" is limited to", detail, StringComparison.Ordinal));
        }

        var failure = await Record.ExceptionAsync(() => LostLeaders().RunAsync(() => BurstAsync(channel)));
        BurstIsServed.Check(() => Assert.Null(failure));
    }

    private async Task<RangeResponse[]> BurstAsync(EtcdChannel channel)
    {
        PutRequest[] puts = [.. Enumerable.Range(0, BurstRequests).Select(static key => PutOf($"burst/{key}"))];
        var timeouts = Timeouts(2 * puts.Length);
        await ProbeAsync(channel, EtcdMethods.Put, puts[0]);
        await Task.WhenAll(puts.Select(put => timeouts.RunAsync(() => channel.UnaryAsync(EtcdMethods.Put, put))));
        var reads = await Task.WhenAll(puts.Select(
            put => timeouts.RunAsync(() => channel.UnaryAsync(EtcdMethods.Range, new() { Key = put.Key }))));
        Assert.All(reads, static read => Assert.Single(read.Kvs));
        return reads;
    }

    private static PutRequest PutOf(string key) => new() { Key = ByteString.CopyFromUtf8(key) };

    private async Task WriteAsync(ChaosCluster cluster, ChaosLog log, CancellationToken stop)
    {
        var random = new Random(seed + 1000);
        await using var client = new ChaosClient(cluster.Members, log, number: 100);
        for (int i = 0; !stop.IsCancellationRequested; i++)
        {
            string key = random.Next(8) == 0 ? Forbidden : $"{Limited}{random.Next(2 * KeysMax)}";
            int member = client.Any(random);
            await (random.Next(4) == 0 ? (Task)client.DeleteAsync(member, key) : client.PutAsync(member, key, $"t{i}"));
            await Pauses.OrStopAsync(TimeSpan.FromMilliseconds(10), stop);
        }
    }

    private async Task OperateAsync(ChaosCluster cluster, ChaosLog log, CancellationToken stop)
    {
        var random = new Random(seed + 1100);
        await using var root = new ChaosClient(cluster.Members, log) { IsRoot = true };
        for (int i = 0; !stop.IsCancellationRequested; i++)
        {
            if (features.HasFlag(ChaosFeatures.Defragmentation))
            {
                await root.AskAsync("defragment", root.Any(random), EtcdMethods.Defragment, new DefragmentRequest());
            }

            if (HasQuotas)
            {
                var quota = new QuotaSetRequest { Prefix = ByteString.CopyFromUtf8("own/"), MaxKeys = 100 + i };
                await root.AskAsync("quota set", root.Any(random), QuotaMethods.Set, quota);
            }

            if (HasAuth)
            {
                var role = new AuthRoleAddRequest { Name = $"role{i}" };
                await root.AskAsync("role add", root.Any(random), AuthMethods.RoleAdd, role);
            }

            await Pauses.OrStopAsync(TimeSpan.FromMilliseconds(random.Next(4000)), stop);
        }
    }
}
