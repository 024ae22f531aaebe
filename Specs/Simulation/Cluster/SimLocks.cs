using ActorEtcd.Client;
using ActorEtcd.Concurrency;
using ActorEtcd.Messages;
using ActorEtcd.Watch;

namespace ActorEtcd.Specs.Simulation.Cluster;

/// <summary>Clients of the product's lock queue, each request through any member. No two may hold the lock.</summary>
internal sealed class SimLocks(SimWorld world) : IKeyStore
{
    private readonly List<Claim> _held = [];

    public async Task UseAsync(SimMember member)
    {
        var grant = new LeaseGrantRequest(LeaseId.None, SimLeases.TtlSeconds);
        var granted = await world.Load.Call(member, node => node.LeaseGrantAsync(grant, SimUsers.Root));
        try
        {
            await (granted.Result is LeaseGrantResult lease ? HoldAsync(lease.Id) : Task.CompletedTask);
        }
        catch (EtcdException)
        {
            // The key goes with its lease.
        }
    }

    public Task<RangeResult> RangeAsync(RangeRequest request, CancellationToken cancellationToken)
        => CallAsync(node => node.RangeAsync(request, SimUsers.Root));

    public async Task<TxnResult> TxnAsync(TxnRequest request, CancellationToken cancellationToken)
        => (TxnResult)await CallAsync(node => node.TxnAsync(request, SimUsers.Root));

    // The queue reads again after every watch.
    public Task WatchUntilAsync(
        WatchRange range,
        long fromRevision,
        Func<WatchEvent, ValueTask<bool>> handler,
        CancellationToken cancellationToken)
    {
        world.Count(SimFault.LockAwaited);
        return world.Load.Delay(TimeSpan.FromMilliseconds(200));
    }

    private async Task HoldAsync(LeaseId lease)
    {
        var queue = new KeyQueue(this, "lock");
        var (joined, isFirst) = await queue.JoinAsync(lease, Bytes.FromUtf8(world.Load.NewValue()), default);
        if ((isFirst ? joined : await queue.WaitForTurnAsync(joined, default)) is not { } claim)
        {
            return;
        }

        foreach (Claim other in _held)
        {
            long at = Math.Max(claim.ConfirmedAt, other.ConfirmedAt);
            world.Check(!Exists(claim, at) || !Exists(other, at), $"{claim.Key} and {other.Key} hold the lock at {at}");
        }

        _held.Add(claim);
        await world.Load.Delay(TimeSpan.FromMilliseconds(world.Random.Next(800)));
        await queue.LeaveAsync(joined, evenIfFirst: true, default);
    }

    private bool Exists(Claim claim, long at) => world.History.Find(claim.Key.ToString(), at) is { IsDelete: false };

    private async Task<T> CallAsync<T>(Func<EtcdNode, ValueTask<T>> call)
        where T : notnull
    {
        var outcome = world.Load.AnyMember() is { } member ? await world.Load.Call(member, call) : default;
        return outcome.IsSuccess ? outcome.Result! : throw new EtcdException(outcome.Error);
    }
}
