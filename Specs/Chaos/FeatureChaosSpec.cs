using ActorEtcd.Specs.Chaos.Faults;
using ActorEtcd.Specs.Support;
using Xunit;
using Xunit.Abstractions;

namespace ActorEtcd.Specs.Chaos;

/// <summary>
/// Features together under faults. A run ends with a restore and an undo, with a promotion, or with all three. Each is
/// compared with the history that the usual checks have accepted.
/// </summary>
[Trait("Category", "Processes")]
[Trait("Speed", "Slow")]
public sealed class FeatureChaosSpec(ITestOutputHelper output)
{
    private const int DrawnSeeds = 8;

    /// <summary>These change the leader, and leave most of a brief run to the workloads.</summary>
    private static readonly FaultKind[] BriefFaults = [FaultKind.KillLeader, FaultKind.MoveLeader];

    private static readonly FaultKind[] LongFaults =
    [
        FaultKind.KillAll, FaultKind.PauseLeader, FaultKind.PowerLoss, FaultKind.PowerLossOfAll, FaultKind.Terminate,
        FaultKind.WipeMember,
    ];

    [Fact]
    public Task Cluster_with_every_feature_is_restored_undone_and_replaced_by_its_standby()
        => RunAsync(SpecEnvironment.Seed ?? 1, ChaosFeatures.All);

    [LongFact]
    public async Task Cluster_with_drawn_features_ends_with_its_true_history()
    {
        for (int left = SpecEnvironment.Seed is null ? DrawnSeeds : 1; left > 0; left--)
        {
            int seed = SpecEnvironment.Seed ?? Random.Shared.Next(1 << 30);
            var random = new Random(seed);
            var ending = random.Next(2) == 0 ? ChaosFeatures.Backup : ChaosFeatures.Standby;
            await RunAsync(seed, ending | ((ChaosFeatures)random.Next() & ChaosFeatures.All));
        }
    }

    private async Task RunAsync(int seed, ChaosFeatures features)
    {
        var tenant = new ChaosTenant(features, seed);
        using var backup = features.HasFlag(ChaosFeatures.Backup) ? new ChaosBackup(tenant, seed, output) : null;
        var settings = new ChaosSettings
        {
            Seed = seed,
            Length = TimeSpan.FromSeconds(SpecEnvironment.Length(brief: 5, full: 25)),
            ClientTls = features.HasFlag(ChaosFeatures.Auth),
            HasPriorities = features.HasFlag(ChaosFeatures.Priorities),
            MemberArguments = backup is null ? [] : ["--backup-url", backup.Url],
            MemberFaults = SpecEnvironment.IsLong ? [.. BriefFaults, .. LongFaults] : [.. BriefFaults],
            LinkFaults =
            [
                FaultKind.DropClients, FaultKind.SilentClients, FaultKind.IsolateLeader, FaultKind.IsolateFollower,
                FaultKind.SlowFlush,
            ],
        };
        output.WriteLine($"{settings}; features: {features}");
        await using var standby = features.HasFlag(ChaosFeatures.Standby) ? new ChaosStandby(settings, output) : null;
        var run = new ChaosRun(settings)
        {
            BeforeLoad = async cluster =>
            {
                await tenant.SetUpAsync(cluster);
                await (standby?.StartAsync(cluster) ?? Task.CompletedTask);
            },
            KeepsHistoryFrom = () => standby?.NextRevision ?? long.MaxValue,
            AtStart = _ => standby?.StartFaults(),
            BesideFaults = tenant.RunAsync,
            AfterChecks = async (cluster, history) =>
            {
                tenant.Check(history);
                await (backup?.CheckAsync(cluster, history) ?? Task.CompletedTask);
                await tenant.CheckLimitsAsync(cluster.Members[0]);
                if (standby is not null)
                {
                    await standby.PromoteAsync(cluster);
                    await tenant.CheckLimitsAsync(standby.Cluster.Members[0]);
                    Assert.Empty(standby.Log.Violations);
                }
            },
        };

        var report = await run.RunAsync();

        output.WriteLine($"{report.Summary()}\n{report.Errors()}\n{report.Faults()}");
        output.WriteLine(standby is null ? "" : $"at the standby:\n{string.Join('\n', standby.Log.Faults)}");
        Assert.True(report.Violations.Count == 0, $"{report.Summary()}\nkept in {run.Folder}; features: {features}");
    }
}
