using ActorEtcd.Messages;
using ActorEtcd.Store;
using ActorEtcd.Watch;

namespace ActorEtcd.Concurrency;

/// <summary>The key by which a lease holds a lock or waits for it.</summary>
/// <param name="FencingRevision">The revision that gave the key to the lease. Every later holder of the lock has a higher one.</param>
internal sealed record Claim(IKeyStore Store, Bytes Key, LeaseId Lease, long FencingRevision)
{
    /// <summary>A lock that is held for less needs no watch, which would be a large part of its cost.</summary>
    public static readonly TimeSpan WatchDelay = TimeSpan.FromMilliseconds(20);

    /// <summary>A revision at which the lease had the key.</summary>
    public long ConfirmedAt { get; init; } = FencingRevision;

    /// <summary>The name of the key's <see cref="KeyQueue"/>; null for a lock that is a single key.</summary>
    public Bytes? Queue { get; init; }

    /// <summary>The key of the contender before this one when it joined, if the join has shown that.</summary>
    public Bytes? Predecessor { get; init; }

    /// <summary>
    /// Takes a lock that is a single key with its owner's name as the value, without waiting: the layout of Akka.Coordination leases.
    /// An owner takes the key over from its previous incarnation. From then on, the session ends if it loses the key.
    /// </summary>
    /// <param name="ban">A key whose existence refuses this owner; empty for none.</param>
    /// <returns>Null if another owner has the key, or this one is banned.</returns>
    public static async Task<Claim?> TryAcquireAsync(
        IKeyStore store, Session session, Bytes key, Bytes owner, CancellationToken cancellationToken, Bytes ban = default)
    {
        Compare[] isAllowed = ban.IsEmpty ? [] : [new Compare(CompareResult.Equal, CompareTarget.Create, ban)];
        RequestOp[] readBan = ban.IsEmpty ? [] : [new RangeRequest { Key = ban }];

        // Comparing the revision, not the name, keeps a delayed attempt from taking the key from a later one of the same owner.
        for (long expected = 0; ;)
        {
            var take = new TxnRequest(
                [new Compare(CompareResult.Equal, CompareTarget.Mod, key, expected), .. isAllowed],
                [new PutRequest(key, owner, session.Lease)],
                [new RangeRequest { Key = key }, .. readBan]);
            var taken = await store.TxnAsync(take, cancellationToken).ConfigureAwait(false);
            if (taken.Succeeded)
            {
                var claim = new Claim(store, key, session.Lease, taken.Revision);
                claim.Monitor(session);
                return claim;
            }

            var found = ((RangeResult)taken.Responses[0]).Kvs;
            var isBanned = taken.Responses is [_, RangeResult { Count: > 0 }];
            if (isBanned || (!found.IsEmpty && !KeyValue.Parse(found[0].Span).Value.SequenceEqual(owner.Span)))
            {
                return null;
            }

            expected = found.IsEmpty ? 0 : KeyValue.Parse(found[0].Span).ModRevision;
        }
    }

    /// <summary>Checks by a linearizable read that the lease still has the key.</summary>
    /// <returns>Null if it does not.</returns>
    public async Task<Claim?> ConfirmAsync(CancellationToken cancellationToken)
    {
        var found = await Store.RangeAsync(new RangeRequest { Key = Key }, cancellationToken).ConfigureAwait(false);
        return ConfirmedBy(found);
    }

    /// <param name="found">A linearizable read that has found nothing but this key.</param>
    /// <returns>Null if the lease no longer has the key.</returns>
    public Claim? ConfirmedBy(RangeResult found)
        => found.Kvs is [var record] && IsOwn(record) ? this with { ConfirmedAt = found.Revision } : null;

    /// <summary>Changes the value of a key in a <see cref="KeyQueue"/>, if it still has its place.</summary>
    public Task<TxnResult> ProclaimAsync(Bytes value, CancellationToken cancellationToken)
        => IfQueuedAsync(new PutRequest(Key, value, Lease), cancellationToken);

    /// <summary>Deletes a key from its <see cref="KeyQueue"/>, if it still has its place.</summary>
    public Task<TxnResult> ResignAsync(CancellationToken cancellationToken) => IfQueuedAsync(new DeleteRangeRequest(Key), cancellationToken);

    /// <summary>
    /// Ends the session when the key is lost. A watch reports that. Since it can stall unnoticed, each renewal checks
    /// too.
    /// </summary>
    public void Monitor(Session session)
    {
        session.Require(async cancellationToken => await ConfirmAsync(cancellationToken).ConfigureAwait(false) is not null);
        LeaveWith(session);
        _ = WatchAsync(session);
    }

    /// <summary>A key that was written without its lease keeps its place, and no revocation deletes it.</summary>
    public void LeaveWith(Session session) => session.AfterRevocation = Queue is null ? null : async token =>
    {
        if (await ConfirmAsync(token).ConfigureAwait(false) is not null)
        {
            await ResignAsync(token).ConfigureAwait(false);
        }
    };

    private async Task WatchAsync(Session session)
    {
        // The watch begins at the confirmation, so it also reports a loss during the delay.
        await session.Time.TryDelayAsync(WatchDelay, session.Lost).ConfigureAwait(false);
        var confirmed = this;
        while (confirmed is not null && session.IsActive)
        {
            try
            {
                var isLost = false;
                await Store.WatchUntilAsync(
                    new WatchRange(Key, default),
                    confirmed.ConfirmedAt + 1,
                    change => new(isLost = change.IsDelete || !IsOwn(change.Kv)),
                    session.Lost).ConfigureAwait(false);
                confirmed = isLost || !session.IsActive ? null : await ConfirmAsync(session.Lost).ConfigureAwait(false);
            }
            catch (Exception)
            {
                // If the failure persists, the session's deadline ends this loop.
                await session.Time.DelayAsync(Delays.Retry, session.Lost).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }

        _ = session.EndAsync(SessionState.Revoked);
    }

    // A key that was deleted and created again has lost its place, even with the same lease.
    private bool IsOwn(ReadOnlyMemory<byte> record)
    {
        var kv = KeyValue.Parse(record.Span);
        return kv.CreateRevision <= FencingRevision
            && (kv.Lease == Lease || (kv.Lease.IsNone && Queue is { } name && Contenders.Includes(name, kv)));
    }

    private Task<TxnResult> IfQueuedAsync(RequestOp operation, CancellationToken cancellationToken) => Store.TxnAsync(
        new TxnRequest([new Compare(CompareResult.Equal, CompareTarget.Create, Key, FencingRevision)], [operation], []), cancellationToken);
}
