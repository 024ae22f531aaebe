using ActorEtcd.Client;
using ActorEtcd.Concurrency;
using ActorEtcd.Host.Auth;
using ActorEtcd.Host.Grpc;

namespace ActorEtcd.Host.Services;

/// <summary>What the Lock and Election services share. They have no <see cref="Session"/>: the client renews its lease.</summary>
internal static class QueueCalls
{
    private const long DefaultTtlSeconds = 60;

    /// <summary>Runs a handler with the caller's permissions. As in etcd, store errors keep their text and get the code Unknown.</summary>
    public static ValueTask<T> RunAsync<T>(EtcdNode node, GrpcCall call, Func<NodeStore, Task<T>> handler)
        => TranslateAsync(() => handler(new NodeStore(node, CallCredentials.Of(call))));

    /// <summary>The same for a handler that waits on a queue: it goes on for as long as the caller's user may read that queue.</summary>
    public static ValueTask<T> WaitAsync<T>(EtcdNode node, GrpcCall call, Bytes name, Func<NodeStore, Task<T>> handler) => TranslateAsync(async () =>
    {
        var credentials = CallCredentials.Of(call);
        var keys = KeyQueue.KeysOf(name);
        var grant = await node.GrantReadAsync(keys.Start, keys.End, credentials);
        return await handler(new NodeStore(node, credentials with { Grant = grant }));
    });

    /// <summary>The client's lease, or a new one if it gave none.</summary>
    public static async Task<LeaseId> LeaseAsync(NodeStore store, long lease)
        => lease != 0 ? new LeaseId(lease) : (await store.GrantAsync(DefaultTtlSeconds, CancellationToken.None)).Id;

    /// <summary>Joins the queue and waits to be first. A call that is cancelled or fails while waiting leaves the queue.</summary>
    /// <returns>The claim, null if its key was deleted while it waited, and the revision at which it joined.</returns>
    public static async Task<(Claim? Held, long JoinedAt)> AcquireAsync(
        NodeStore store, Bytes name, long lease, Bytes? value, CancellationToken cancellationToken)
    {
        var queue = new KeyQueue(store, name);

        // Joining is not cancelled, because leaving needs its result.
        var (claim, isFirst) = await queue.JoinAsync(await LeaseAsync(store, lease), value, CancellationToken.None);
        try
        {
            return (isFirst ? claim : await queue.WaitForTurnAsync(claim, cancellationToken), claim.ConfirmedAt);
        }
        catch
        {
            // The caller may have lost the right to delete its key, which would then block the queue. If this fails too, the key ends with its lease.
            Task leaving = (claim with { Store = store.AsMember() }).ResignAsync(CancellationToken.None);
            await leaving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }
    }

    public static GrpcStatusException Failure(string message) => new(StatusCode.Unknown, message);

    private static async ValueTask<T> TranslateAsync<T>(Func<Task<T>> handler)
    {
        try
        {
            return await handler();
        }
        catch (EtcdException failure)
        {
            throw Failure(EtcdErrors.Of(failure.Error).Message);
        }
    }
}
