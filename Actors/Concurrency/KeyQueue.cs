using System.Globalization;
using ActorEtcd.Messages;
using ActorEtcd.Store;
using ActorEtcd.Watch;

namespace ActorEtcd.Concurrency;

/// <summary>
/// A lock or an election: the keys <c>name/&lt;lease ID in hex&gt;</c>, ordered by create revision. The oldest key holds the lock or
/// leads. This is the layout of etcd's <c>client/v3/concurrency</c> package, so its clients share the queue.
/// </summary>
internal sealed class KeyQueue(IKeyStore store, Bytes name)
{
    private readonly WatchRange _keys = KeysOf(name);

    public static WatchRange KeysOf(Bytes name) => new((byte[])[.. name.Span, (byte)'/'], (byte[])[.. name.Span, (byte)('/' + 1)]);

    public Bytes KeyOf(LeaseId lease)
    {
        // Go prints a negative number in hex with a sign.
        var text = lease.Value < 0 ? "-" + unchecked((ulong)-lease.Value).ToString("x", CultureInfo.InvariantCulture) : lease.ToString();
        return (byte[])[.. _keys.Start.Span, .. Bytes.FromUtf8(text).Span];
    }

    /// <summary>Joins the queue and waits to be first. From then on, the session ends if the key is deleted.</summary>
    /// <returns>Null if the session ended or the key was deleted while waiting.</returns>
    /// <remarks>Closing the session releases the lock, or leaves the queue.</remarks>
    public async Task<Claim?> AcquireAsync(Session session, Bytes value, CancellationToken cancellationToken)
    {
        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, session.Lost);
        try
        {
            var (claim, isFirst) = await JoinAsync(session.Lease, value, waiting.Token).ConfigureAwait(false);
            var held = isFirst ? claim : await WaitForTurnAsync(claim, waiting.Token).ConfigureAwait(false);
            held?.Monitor(session);
            return session.IsActive ? held : null;
        }
        catch (OperationCanceledException) when (!session.IsActive && !cancellationToken.IsCancellationRequested)
        {
            return null;
        }
    }

    /// <summary>Creates the lease's key. An existing key keeps its place and takes the value, unless that is null.</summary>
    public async Task<(Claim Claim, bool IsFirst)> JoinAsync(LeaseId lease, Bytes? value, CancellationToken cancellationToken)
    {
        var key = KeyOf(lease);
        var first = One(SortOrder.Ascend);
        var join = new TxnRequest(
            [new Compare(CompareResult.Equal, CompareTarget.Create, key)],
            [new PutRequest(key, value ?? Bytes.Empty, lease), first],
            [new RangeRequest { Key = key }, first]);
        var joined = await store.TxnAsync(join, cancellationToken).ConfigureAwait(false);
        var created = joined.Succeeded ? joined.Revision : FirstOf(joined.Responses[0]).CreateRevision;
        var claim = new Claim(store, key, lease, created) { ConfirmedAt = joined.Revision };
        var isFirst = FirstOf(joined.Responses[1]).CreateRevision == created;
        if (!joined.Succeeded && value is { } wanted && !FirstOf(joined.Responses[0]).Value.SequenceEqual(wanted.Span))
        {
            isFirst &= (await claim.ProclaimAsync(wanted, cancellationToken).ConfigureAwait(false)).Succeeded;
        }

        return (claim, isFirst);
    }

    /// <summary>Waits until all older keys are gone.</summary>
    /// <returns>Null if the claim's own key is gone by then.</returns>
    public async Task<Claim?> WaitForTurnAsync(Claim claim, CancellationToken cancellationToken)
    {
        // Each waiter watches only its predecessor, so that a release wakes one of them.
        var predecessor = One(SortOrder.Descend) with { MaxCreateRevision = claim.FencingRevision - 1 };
        while (await store.RangeAsync(predecessor, cancellationToken).ConfigureAwait(false) is { Kvs.IsEmpty: false } found)
        {
            var key = new WatchRange(FirstOf(found).Key.ToArray(), default);
            await store.WatchUntilAsync(key, found.Revision, static change => new(change.IsDelete), cancellationToken).ConfigureAwait(false);
        }

        return await claim.ConfirmAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Reads the oldest key, if there is one.</summary>
    public Task<RangeResult> LeaderAsync(CancellationToken cancellationToken) => store.RangeAsync(One(SortOrder.Ascend), cancellationToken);

    /// <summary>Reports the leader, and then each change of the leader or its value, until cancelled. A brief leader may be skipped.</summary>
    /// <param name="report">Takes the revision and the leader's encoded key-value, which is empty while there is no leader.</param>
    public async Task ObserveAsync(Func<long, Bytes, ValueTask> report, CancellationToken cancellationToken)
    {
        Bytes? last = null;
        while (true)
        {
            var found = await LeaderAsync(cancellationToken).ConfigureAwait(false);
            var leader = found.Kvs.IsEmpty ? Bytes.Empty : new Bytes(FirstOf(found).Key.ToArray());
            await ReportAsync(found.Revision, found.Kvs.FirstOrDefault()).ConfigureAwait(false);
            await store.WatchUntilAsync(
                leader.IsEmpty ? _keys : new WatchRange(leader, default),
                found.Revision + 1,
                async change =>
                {
                    // The first key of an empty queue leads.
                    leader = leader.IsEmpty ? new Bytes(change.Key.ToArray()) : leader;
                    if (change.Key == leader && !change.IsDelete)
                    {
                        await ReportAsync(change.Revision, change.Kv).ConfigureAwait(false);
                    }

                    return change.Key == leader && change.IsDelete;
                },
                cancellationToken).ConfigureAwait(false);
        }

        ValueTask ReportAsync(long revision, Bytes record)
        {
            if (last == record)
            {
                return ValueTask.CompletedTask;
            }

            last = new Bytes(record.ToArray());
            return report(revision, last.Value);
        }
    }

    private static KeyValue FirstOf(OpResult range) => KeyValue.Parse(((RangeResult)range).Kvs[0].Span);

    private RangeRequest One(SortOrder order)
        => new() { Key = _keys.Start, RangeEnd = _keys.End, SortTarget = SortTarget.Create, SortOrder = order, Limit = 1 };
}
