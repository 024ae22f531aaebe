using ActorEtcd.Specs.Processes.Chaos.Faults;
using ActorEtcd.Specs.Processes.Support;

namespace ActorEtcd.Specs.Processes.Chaos;

/// <summary>
/// Runs concurrent clients on the same keys. All of them move to new keys with each epoch, which keeps the histories short enough to check.
/// </summary>
internal sealed class SharedWorkload(int firstClient, int operationsPerEpoch)
{
    private const int Clients = 3;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(8);

    private int _operations;

    /// <summary>One operation of a client. The element is unique in the run.</summary>
    public delegate Task Operation(ChaosClient client, int epoch, string element, Random random);

    /// <param name="newOperation">Called once for each client, so the operation may keep that client's state.</param>
    public IEnumerable<Task> Start(IReadOnlyList<MemberProcess> members, ChaosLog log, int seed, Func<Operation> newOperation, CancellationToken stop)
        => Enumerable.Range(0, Clients).Select(async n =>
        {
            await using var client = new ChaosClient(members, log, firstClient + n);
            var random = new Random(seed + n);
            Operation operation = newOperation();
            for (int i = 0; !stop.IsCancellationRequested; i++)
            {
                await operation(client, Interlocked.Increment(ref _operations) / operationsPerEpoch, $"{client.Number}.{i}", random);
                await Pauses.OrStopAsync(Pause, stop);
            }
        });
}
