using System.Collections.Immutable;
using ActorEtcd.Specs.Processes.Chaos.Faults;

namespace ActorEtcd.Specs.Processes.Chaos;

/// <summary>Carries out two plans beside each other: one against members, one against links, connections and disks.</summary>
internal sealed class Nemesis
{
    private readonly MemberNemesis _members;
    private readonly LinkNemesis _links;
    private readonly ChaosSettings _settings;
    private readonly ChaosLog _log;

    public Nemesis(ChaosCluster cluster, ChaosLog log, ChaosSettings settings)
    {
        _members = new MemberNemesis(cluster, log);
        _links = new LinkNemesis(cluster, log);
        _settings = settings;
        _log = log;
    }

    public static FaultPlan MemberPlan(ChaosSettings settings) => Plan(settings, settings.Seed, settings.MemberFaults);

    public static FaultPlan LinkPlan(ChaosSettings settings) => Plan(settings, ~settings.Seed, settings.LinkFaults);

    public async Task RunAsync(CancellationToken stop)
    {
        using var linksTurn = new SemaphoreSlim(1);
        Task members = RunAsync(
            _settings.MemberFaults.IsEmpty ? null : MemberPlan(_settings),
            (fault, token) => NeedsSoundLinks(fault.Kind) ? InTurnAsync(_members.StrikeAsync, fault) : _members.StrikeAsync(fault, token),
            faultsMin: _settings.HasEveryMemberFault ? _settings.MemberFaults.Length : 0,
            stop);
        Task links = RunAsync(
            _settings.LinkFaults.IsEmpty ? null : LinkPlan(_settings), (fault, _) => InTurnAsync(_links.StrikeAsync, fault), faultsMin: 0, stop);
        await Task.WhenAll(members, links);

        async Task InTurnAsync(Func<Fault, CancellationToken, Task> strike, Fault fault)
        {
            await linksTurn.WaitAsync(CancellationToken.None);
            try
            {
                await strike(fault, stop);
            }
            finally
            {
                linksTurn.Release();
            }
        }
    }

    /// <summary>A peer that has lost the original takes a clone for the member. A forced cluster has no links until it has grown.</summary>
    private static bool NeedsSoundLinks(FaultKind kind) => kind is FaultKind.CloneMember or FaultKind.ForceNewCluster;

    private static FaultPlan Plan(ChaosSettings settings, int seed, ImmutableArray<FaultKind> kinds) =>
        new(seed, kinds, ChaosCluster.ElectionTimeout, settings.FaultElectionsMax);

    private async Task RunAsync(FaultPlan? plan, Func<Fault, CancellationToken, Task> strike, int faultsMin, CancellationToken stop)
    {
        for (int done = 0; plan != null && (!stop.IsCancellationRequested || done < faultsMin) && _log.Violations.IsEmpty; done++)
        {
            Fault fault = plan.Next();
            _log.FaultCounts.AddOrUpdate(fault.Kind.ToString(), 1, static (_, count) => count + 1);
            await strike(fault, stop);
            await Pauses.OrStopAsync(fault.Pause, stop);
        }
    }
}
