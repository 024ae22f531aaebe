// Runs the contract in a trimmed or NativeAOT application, where xUnit's runner does not work.
using System.Reflection;
using ActorEtcd.Specs.Host.Member.Api;
using ActorEtcd.Specs.Processes.Host.Member.Api;
using ActorEtcd.Specs.Trimmed;
using Xunit;

var (passed, failed) = (0, 0);
await ContractAsync(new ContractStore.Embedded(), static store => new EtcdContractOfEmbeddedNodeSpec(store));
await ContractAsync(new ServerStore.OwnServer(), static store => new EtcdContractOfRemoteServerSpec(store));
await RunAsync("a cluster of plain applications", Applications.ClusterAsync);
await RunAsync("refusals", Applications.RefusalsAsync);
Console.WriteLine($"{passed} passed, {failed} failed");
return failed == 0 ? 0 : 1;

Task ContractAsync<T>(T store, Func<T, EtcdContract> create)
    where T : ContractStore, IDisposable => RunAsync($"{store.Backend}: start and stop", async () =>
{
    using var owner = store;
    await store.InitializeAsync();
    var specs = typeof(EtcdContract).GetMethods().Where(static one => one.IsDefined(typeof(FactAttribute))).ToArray();
    foreach (var spec in specs)
    {
        await RunAsync($"{store.Backend}: {spec.Name}", async () =>
        {
            var contract = create(store);
            await contract.InitializeAsync();
            var run = spec.CreateDelegate<Func<Task>>(contract);
            var usesReflection = spec.Name.Contains("json", StringComparison.OrdinalIgnoreCase);
            await (usesReflection ? RefusedAsync(run) : run());
        });
    }

    await store.DisposeAsync();
    Assert.NotEmpty(specs);
});

// The refusal is the inner exception where a spec expects another failure.
static async Task RefusedAsync(Func<Task> spec)
    => Assert.IsType<NotSupportedException>((await Assert.ThrowsAnyAsync<Exception>(spec)).GetBaseException());

async Task RunAsync(string name, Func<Task> spec)
{
    try
    {
        await spec().WaitAsync(TimeSpan.FromMinutes(10));
        Console.WriteLine($"passed {name}");
        passed++;
    }
    catch (Exception failure)
    {
        Console.WriteLine($"FAILED {name}: {failure}");
        failed++;
    }
}
