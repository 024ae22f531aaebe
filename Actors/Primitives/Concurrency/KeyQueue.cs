using System.Globalization;
using ActorEtcd.Messages;
using ActorEtcd.Store;
using ActorEtcd.Watch;

namespace ActorEtcd.Concurrency;

/// <summary>
/// A lock or an election: the keys <c>name/&lt;lease ID in hex&gt;</c>, ordered by create revision. The oldest key holds the lock or
/// leads. This is the layout of etcd's <c>client/v3/concurrency</c> package, so its clients share the queue.
/// Other keys below the name, such as data or the queue of another lock, are no <see cref="Contenders"/>.
/// </summary>
internal sealed class KeyQueue(IKeyStore store, Bytes name)
{
    private const int PageKeys = 500;
    private const int JoinKeys = 16, JoinValueBytesMax = 1024;

    private readonly WatchRange _keys = KeysOf(name);

    public static WatchRange KeysOf(Bytes name) => new((byte[])[.. name.Span, (byte)'/'], (byte[])[.. name.Span, (byte)('/' + 1)]);

    public static Bytes KeyOf(Bytes name, LeaseId lease)
    {
        // Go prints a negative number in hex with a sign.
        var text = lease.Value < 0 ? "-" + unchecked((ulong)-lease.Value).ToString("x", CultureInfo.InvariantCulture) : lease.ToString();
        return (byte[])[.. name.Span, (byte)'/', .. Bytes.FromUtf8(text).Span];
    }

    /// <summary>Joins the queue and waits to be first. From then on, the session ends if the key is deleted.</summary>
    /// <returns>Null if the session ended or the key was deleted while waiting.</returns>
    /// <remarks>Closing the session releases the lock, or leaves the queue.</remarks>
    public async Task<Claim?> AcquireAsync(Session session, Bytes value, CancellationToken cancellationToken)
    {
        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, session.Lost);
        try
        {
            // The lease is the session's own, so an existing key comes from an earlier attempt of this request.
            var (claim, isFirst) = await JoinAsync(new PutRequest(KeyOf(name, session.Lease), value, session.Lease), [], waiting.Token).ConfigureAwait(false);
            claim.LeaveWith(session);
            var held = isFirst ? claim : await WaitForTurnAsync(claim, waiting.Token).ConfigureAwait(false);
            held?.Monitor(session);
            return session.IsActive ? held : null;
        }
        catch (OperationCanceledException) when (!session.IsActive && !cancellationToken.IsCancellationRequested)
        {
            return null;
        }
    }

    /// <summary>Joins only an empty queue, so that a refused attempt does not stand in the way of another.</summary>
    /// <returns>Null if the queue has a holder. The caller must then close the session.</returns>
    public async Task<Claim?> TryAcquireAsync(Session session, CancellationToken cancellationToken)
    {
        // The key exists in the second branch if an earlier attempt of this request was applied.
        var own = new RangeRequest { Key = KeyOf(name, session.Lease) };
        var isEmpty = new Compare(CompareResult.Equal, CompareTarget.Create, _keys.Start, RangeEnd: _keys.End);
        var put = new PutRequest(own.Key, Bytes.Empty, session.Lease);
        var join = new TxnRequest([isEmpty], [put, own], [One(SortOrder.Ascend), own]);
        var found = (await store.TxnAsync(join, cancellationToken).ConfigureAwait(false)).Responses;
        if (found[^1] is RangeResult { Kvs.IsEmpty: false })
        {
            return new Claim(store, own.Key, session.Lease, FirstOf(found[^1]).CreateRevision) { Queue = name };
        }

        if (IsContender(((RangeResult)found[0]).Kvs[0])
            || !(await LeaderAsync(cancellationToken).ConfigureAwait(false)).Kvs.IsEmpty)
        {
            return null;
        }

        // No comparison tells contenders from other keys, so the order of the joins decides.
        var (claim, _) = await JoinAsync(put, [], cancellationToken).ConfigureAwait(false);
        return (await PredecessorAsync(claim, cancellationToken).ConfigureAwait(false)).Kvs.IsEmpty ? claim : null;
    }

    /// <summary>
    /// Joins with a lease that other calls may use too. An existing key keeps its place, and its value if that is null. It is always
    /// written, which stops the <see cref="LeaveAsync"/> of every earlier call, however late that arrives.
    /// </summary>
    /// <returns>A claim that is confirmed at the revision of this write.</returns>
    public Task<(Claim Claim, bool IsFirst)> JoinAsync(LeaseId lease, Bytes? value, CancellationToken cancellationToken)
    {
        var put = new PutRequest(KeyOf(name, lease), value ?? Bytes.Empty, lease);
        return JoinAsync(put, [put with { IgnoreValue = value is null }], cancellationToken);
    }

    /// <summary>Undoes a join that was not granted, unless the key has been written since.</summary>
    /// <param name="joined">The claim as joining returned it.</param>
    /// <param name="evenIfFirst">
    /// Only if it is certain that no other call was granted the lock by this key. Behind an older contender,
    /// none can have been.
    /// </param>
    public async Task LeaveAsync(Claim joined, bool evenIfFirst, CancellationToken cancellationToken)
    {
        var delete = new TxnRequest(
            [new Compare(CompareResult.Equal, CompareTarget.Mod, joined.Key, joined.ConfirmedAt)], [new DeleteRangeRequest(joined.Key)], []);
        if (evenIfFirst)
        {
            await store.TxnAsync(delete, cancellationToken).ConfigureAwait(false);
            return;
        }

        while (await PredecessorAsync(joined, cancellationToken).ConfigureAwait(false) is { Kvs.IsEmpty: false } found)
        {
            var behind = new TxnRequest([.. StillQueued(FirstOf(found))], [delete], []);
            if ((await store.TxnAsync(behind, cancellationToken).ConfigureAwait(false)).Succeeded)
            {
                return;
            }
        }
    }

    /// <summary>Waits until all older contenders are gone.</summary>
    /// <returns>Null if the claim's own key is gone by then.</returns>
    public async Task<Claim?> WaitForTurnAsync(Claim claim, CancellationToken cancellationToken)
    {
        if (claim.Predecessor is { } known)
        {
            await WaitForAsync(known, claim.ConfirmedAt).ConfigureAwait(false);
        }

        // Unless other keys are in the way, one read shows the own key and the contender before it, if there is one.
        var lastTwo = One(SortOrder.Descend) with { MaxCreateRevision = claim.FencingRevision, Limit = 2 };
        while (true)
        {
            var found = await store.RangeAsync(lastTwo, cancellationToken).ConfigureAwait(false);
            if (found.Kvs is [var only] && claim.Key.Span.SequenceEqual(KeyValue.ParseKey(only.Span)))
            {
                return claim.ConfirmedBy(found);
            }

            found = found.Kvs is [_, var next] && Precedes(next, claim.FencingRevision)
                ? found with { Kvs = [next] }
                : await PredecessorAsync(claim, cancellationToken).ConfigureAwait(false);
            if (found.Kvs.IsEmpty)
            {
                return await claim.ConfirmAsync(cancellationToken).ConfigureAwait(false);
            }

            await WaitForAsync(FirstOf(found).Key.ToArray(), found.Revision).ConfigureAwait(false);
        }

        // Each waiter watches only its predecessor, so that a release wakes one of them.
        Task WaitForAsync(Bytes key, long seenAt) => store.WatchUntilAsync(
            new WatchRange(key, default), seenAt, change => new(!Contends(change)), cancellationToken);
    }

    /// <summary>Reads the oldest contender, if there is one.</summary>
    public Task<RangeResult> LeaderAsync(CancellationToken cancellationToken)
        => FindAsync(One(SortOrder.Ascend), cancellationToken);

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
                    // The first contender of an empty queue leads.
                    var contends = Contends(change);
                    leader = leader.IsEmpty && contends ? new Bytes(change.Key.ToArray()) : leader;
                    if (change.Key == leader && contends)
                    {
                        await ReportAsync(change.Revision, change.Kv).ConfigureAwait(false);
                    }

                    return change.Key == leader && !contends;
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

    private static Compare[] StillQueued(KeyValue contender) =>
    [
        new(CompareResult.Equal, CompareTarget.Create, contender.Key.ToArray(), contender.CreateRevision),
        new(CompareResult.Equal, CompareTarget.Lease, contender.Key.ToArray(), contender.Lease.Value),
    ];

    private bool IsContender(ReadOnlyMemory<byte> record) => Contenders.Includes(name, KeyValue.Parse(record.Span));

    private bool Precedes(ReadOnlyMemory<byte> record, long created)
        => KeyValue.Parse(record.Span).CreateRevision < created && IsContender(record);

    private bool Contends(WatchEvent change) => !change.IsDelete && IsContender(change.Kv);

    private Task<RangeResult> PredecessorAsync(Claim claim, CancellationToken cancellationToken)
        => FindAsync(One(SortOrder.Descend) with { MaxCreateRevision = claim.FencingRevision - 1 }, cancellationToken);

    /// <summary>Responds to a request for <see cref="One"/> as if the name had only contenders below it.</summary>
    private async Task<RangeResult> FindAsync(RangeRequest one, CancellationToken cancellationToken)
    {
        while (true)
        {
            var found = await store.RangeAsync(one, cancellationToken).ConfigureAwait(false);
            if (found.Kvs.IsEmpty || IsContender(found.Kvs[0]))
            {
                return found;
            }

            try
            {
                return await ScanAsync(one, found.Revision, cancellationToken).ConfigureAwait(false);
            }
            catch (EtcdException failure) when (failure.Error == EtcdError.Compacted)
            {
                // Starts over at a later revision.
            }
        }
    }

    // In the order of the keys, because a store reads the whole range for each page in any other order.
    private async Task<RangeResult> ScanAsync(RangeRequest one, long revision, CancellationToken cancellationToken)
    {
        var best = new RangeResult(revision, [], More: false, Count: 0);
        var next = new RangeRequest { Key = _keys.Start, RangeEnd = _keys.End, Revision = revision, Limit = PageKeys };
        while (true)
        {
            var page = await store.RangeAsync(next, cancellationToken).ConfigureAwait(false);
            foreach (var record in page.Kvs.Where(IsContender))
            {
                var created = KeyValue.Parse(record.Span).CreateRevision;
                var isBetter = best.Kvs.IsEmpty
                    || (created < FirstOf(best).CreateRevision) == (one.SortOrder == SortOrder.Ascend);
                if (isBetter && (one.MaxCreateRevision == 0 || created <= one.MaxCreateRevision))
                {
                    best = best with { Kvs = [record], Count = 1 };
                }
            }

            if (!page.More)
            {
                return best;
            }

            next = next with { Key = (byte[])[.. KeyValue.ParseKey(page.Kvs[^1].Span), 0] };
        }
    }

    /// <returns>The claim, and true if no key of any kind is older.</returns>
    private async Task<(Claim Claim, bool IsFirst)> JoinAsync(PutRequest create, RequestOp[] ifPresent, CancellationToken cancellationToken)
    {
        // A new key is first only if it is alone. That spares every member a search of the queue for its oldest key.
        // A short queue comes whole, and so shows the predecessor without a further read.
        // One with large values would cost more than that read.
        var limit = create.Value.Length <= JoinValueBytesMax ? JoinKeys : 1;
        var some = new RangeRequest { Key = _keys.Start, RangeEnd = _keys.End, Limit = limit };
        var join = new TxnRequest(
            [new Compare(CompareResult.Equal, CompareTarget.Create, create.Key)],
            [create, some],
            [.. ifPresent, new RangeRequest { Key = create.Key }, One(SortOrder.Ascend)]);
        var joined = await store.TxnAsync(join, cancellationToken).ConfigureAwait(false);
        var created = joined.Succeeded ? joined.Revision : FirstOf(joined.Responses[^2]).CreateRevision;
        var found = (RangeResult)joined.Responses[^1];
        var claim = new Claim(store, create.Key, create.Lease, created)
        {
            ConfirmedAt = joined.Revision,
            Queue = name,
            Predecessor = joined.Succeeded && !found.More ? PredecessorIn(found, created) : null,
        };
        return (claim, FirstOf(found).CreateRevision == created && (!joined.Succeeded || found.Count == 1));
    }

    private Bytes? PredecessorIn(RangeResult queue, long created)
    {
        var (key, newest) = (default(Bytes?), 0L);
        foreach (var record in queue.Kvs)
        {
            var kv = KeyValue.Parse(record.Span);
            if (kv.CreateRevision > newest && Precedes(record, created))
            {
                (key, newest) = (new Bytes(kv.Key.ToArray()), kv.CreateRevision);
            }
        }

        return key;
    }

    private RangeRequest One(SortOrder order)
        => new() { Key = _keys.Start, RangeEnd = _keys.End, SortTarget = SortTarget.Create, SortOrder = order, Limit = 1 };
}
