using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Specs.Chaos.Faults;
using ActorEtcd.Specs.Host.Member.Standby.Promotion;
using ActorEtcd.Specs.Support;
using Google.Protobuf;
using Xunit;
using Xunit.Abstractions;

namespace ActorEtcd.Specs.Chaos;

/// <summary>
/// A standby follows a cluster under load while both suffer faults, and is then promoted. It must have the source's hash, and a watch
/// on it must have seen exactly the source's history.
/// </summary>
[Trait("Category", "Processes")]
[Trait("Speed", "Slow")]
public sealed class StandbyChaosSpec(ITestOutputHelper output)
{
    [LongFact]
    public async Task Standby_with_faults_on_both_sides_has_the_history_of_its_source_and_is_promoted()
    {
        var settings = new ChaosSettings
        {
            Seed = SpecEnvironment.Seed ?? 5,
            Length = TimeSpan.FromSeconds(20),
            MemberFaults = [FaultKind.KillLeader, FaultKind.KillAll, FaultKind.PauseLeader, FaultKind.MoveLeader, FaultKind.PowerLoss, FaultKind.Terminate],
            LinkFaults = [FaultKind.DropClients, FaultKind.SilentClients, FaultKind.IsolateLeader, FaultKind.SlowFlush],
        };
        output.WriteLine(settings.ToString());
        await using var standby = new Standby(settings, output);
        var run = new ChaosRun(settings)
        {
            BeforeLoad = standby.StartAsync,
            KeepsHistoryFrom = () => standby.NextRevision,
            AtStart = _ => standby.StartFaults(),
            AtRest = standby.PromoteAsync,
        };

        ChaosReport report = await run.RunAsync();

        output.WriteLine($"{report.Summary()}\n{report.Faults()}\nat the standby:\n{string.Join('\n', standby.Log.Faults)}");
        Assert.True(report.Violations.Count == 0, $"{report.Summary()}\nkept in {run.Folder}");
        Assert.Empty(standby.Log.Violations);
        Assert.NotEmpty(standby.Log.Faults);
        Assert.True(standby.IsPromoted);
    }

    private sealed class Standby(ChaosSettings settings, ITestOutputHelper output) : IAsyncDisposable
    {
        private readonly CancellationTokenSource _calm = new();
        private ChaosSettings? _own;
        private ChaosCluster? _cluster;
        private HistoryWatch[] _watches = [];
        private Task _faults = Task.CompletedTask;

        public ChaosLog Log { get; } = new();

        public bool IsPromoted { get; private set; }

        public long NextRevision => _watches.Min(static watch => watch.NextRevision);

        public async Task StartAsync(ChaosCluster source)
        {
            _own = settings with
            {
                Seed = ~settings.Seed,
                MemberArguments = ["--standby-of", EndpointsOf(source), "--standby-check-interval", "2s"],
                MemberFaults = [.. settings.MemberFaults, FaultKind.PowerLossOfAll, FaultKind.KillMajority],
            };
            _cluster = await ChaosCluster.StartAsync(_own);
            _watches = [new HistoryWatch(source.Members, 0, Log), new HistoryWatch(_cluster.Members, 0, Log)];
        }

        public void StartFaults()
        {
            _calm.CancelAfter(settings.Length);
            _faults = new Nemesis(_cluster!, Log, _own!).RunAsync(_calm.Token);
        }

        public async Task PromoteAsync(ChaosCluster source)
        {
            await _faults;
            _cluster!.HealAll();
            await _cluster.StartAllAsync();

            // The members' client ports are proxies, which accept connections even for a stopped member.
            output.WriteLine(await new StandbyCtl(EndpointsOf(_cluster)).UntilPromotedAsync("--clients-cut-off", "--verify-limit=1m"));
            HashKVResponse expected = await HashAsync(source.Members[0]);
            foreach (MemberProcess member in _cluster.Members)
            {
                await member.WaitUntilReadyAsync();
                HashKVResponse hash = await HashAsync(member);
                Assert.Equal((expected.Header.Revision, expected.CompactRevision, expected.Hash), (hash.Header.Revision, hash.CompactRevision, hash.Hash));
            }

            await Poll.UntilAsync("both watches to reach the end", StandbyCtl.Within, () => Task.FromResult(NextRevision > expected.Header.Revision));
            Assert.Equal(_watches[0].Events, _watches[1].Events);
            await using EtcdChannel channel = await _cluster.Members[0].ConnectAsync();
            await channel.UntilDoneAsync(EtcdMethods.Put, new PutRequest { Key = ByteString.CopyFromUtf8("promoted") });
            IsPromoted = true;
        }

        public async ValueTask DisposeAsync()
        {
            await _calm.CancelAsync();
            await _faults.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            foreach (HistoryWatch watch in _watches)
            {
                await watch.DisposeAsync();
            }

            if (_cluster is not null)
            {
                output.WriteLine(IsPromoted ? "" : _cluster.Logs);
                await _cluster.DisposeAsync();
            }

            _calm.Dispose();
        }

        private static string EndpointsOf(ChaosCluster cluster) => string.Join(',', cluster.Members.Select(static member => member.Endpoint));

        private static async Task<HashKVResponse> HashAsync(MemberProcess member)
        {
            await using EtcdChannel channel = await member.ConnectAsync();
            return await channel.UntilDoneAsync(EtcdMethods.HashKV, new HashKVRequest());
        }
    }
}
