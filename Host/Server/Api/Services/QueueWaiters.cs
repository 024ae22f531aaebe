using ActorEtcd.Auth;
using ActorEtcd.Client;
using ActorEtcd.Concurrency;
using ActorEtcd.Host.Member.Api;
using ActorEtcd.Messages;

namespace ActorEtcd.Host.Server.Api.Services;

/// <summary>
/// The Lock or Campaign calls that wait at this member. Calls with one lease share one key, at any member, so a call that gives up must
/// not delete a key on which another relies. Invariant: a key by which any call was granted the lock is never cleaned up. Thread-safe.
/// </summary>
internal sealed class QueueWaiters(EtcdNode node)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<Bytes, Place> _places = [];

    /// <summary>Joins the queue and waits to be first, for as long as the user may write the key. A call that fails leaves the queue.</summary>
    /// <param name="isRepeated">Whether the client will repeat the failed call, which then needs its place.</param>
    /// <returns>The claim, null if its key was deleted while it waited, and the revision at which it joined.</returns>
    public async Task<(Claim? Held, long JoinedAt)> AcquireAsync(
        Credentials credentials,
        Bytes name,
        long givenLease,
        Bytes? value,
        Func<bool> isRepeated,
        CancellationToken cancellationToken)
    {
        var lease = await QueueCalls.LeaseAsync(new NodeStore(node, credentials), givenLease);
        var (keys, key) = (KeyQueue.KeysOf(name), KeyQueue.KeyOf(name, lease));
        var grant = await node.GrantReadAndWriteAsync(keys.Start, keys.End, key, credentials);
        var queue = new KeyQueue(new NodeStore(node, credentials with { Grant = grant }), name);
        var place = Enter(key);
        Claim? held = null;
        try
        {
            // A join that was proposed is awaited although the caller has left, because leaving needs its result.
            var (claim, isFirst) = await queue.JoinAsync(lease, value, CancellationToken.None);
            Joined(place, claim);
            var confirmed = isFirst ? claim : await queue.WaitForTurnAsync(claim, cancellationToken);
            cancellationToken.ThrowIfCancellationRequested();
            held = confirmed;
            return (held, claim.ConfirmedAt);
        }
        finally
        {
            // Without a lease of the client's, the repetition gets a key of its own.
            var keepsPlace = givenLease != 0 && isRepeated();
            if (Exit(key, place, isGranted: held is not null) is { } abandoned && !keepsPlace)
            {
                await LeaveAsync(name, abandoned).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    // With the member's rights, because the caller may have lost its own. If this fails, the key ends with its lease.
    private async Task LeaveAsync(Bytes name, Claim joined)
    {
        // An earlier call may have been granted a key that this one found.
        var isCreator = joined.ConfirmedAt == joined.FencingRevision;
        await new KeyQueue(new NodeStore(node, Credentials.Internal), name)
            .LeaveAsync(joined, evenIfFirst: isCreator, CancellationToken.None);
    }

    private Place Enter(Bytes key)
    {
        lock (_gate)
        {
            var place = _places[key] = _places.GetValueOrDefault(key) ?? new Place();
            place.Calls++;
            return place;
        }
    }

    private void Joined(Place place, Claim claim)
    {
        lock (_gate)
        {
            place.Latest = place.Latest?.ConfirmedAt > claim.ConfirmedAt ? place.Latest : claim;
        }
    }

    /// <returns>The join to undo, if this was the last call with the key.</returns>
    private Claim? Exit(Bytes key, Place place, bool isGranted)
    {
        lock (_gate)
        {
            place.Latest = isGranted ? null : place.Latest;
            return --place.Calls == 0 && _places.Remove(key) ? place.Latest : null;
        }
    }

    private sealed class Place
    {
        public int Calls { get; set; }

        /// <summary>The newest join since the lock was last granted by this key.</summary>
        public Claim? Latest { get; set; }
    }
}
