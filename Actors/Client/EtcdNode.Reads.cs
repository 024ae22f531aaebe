using ActorEtcd.Apply;
using ActorEtcd.Auth;
using ActorEtcd.Messages;
using ActorEtcd.Requests;
using ActorEtcd.Store;
using Akka.Actor;

namespace ActorEtcd.Client;

/// <summary>
/// The read path. It runs on the caller's thread against an immutable view, so it blocks no writer.
/// <code>
/// RangeAsync, TxnAsync   validate the request
/// ReadAsync              waits for the read index and a standby's source if linearizable,
///                        and for a turn unless it is small
/// ReadAllowedAsync       checks permissions, reads the newest view, and checks that the permissions have not changed
/// </code>
/// </summary>
public sealed partial class EtcdNode
{
    /// <summary>A read of this many keys needs a slot. Smaller reads take a few milliseconds at most.</summary>
    private const long LargeReadKeys = 10_000;

    /// <summary>A smaller read of this many keys waits only for a CPU, and not behind large ones.</summary>
    private const long MediumReadKeys = 1000;

    /// <summary>So does a range with this many bytes, whose checksums take as long.</summary>
    private const long MediumReadBytes = 4 << 20;

    private readonly LargeReads _largeReads;
    private readonly UserShares _mediumReads;

    /// <summary>Leaves one CPU free.</summary>
    internal static int LargeReadsMax => Math.Max(1, Parallelism.Cores - 1);

    /// <summary>Counting walks the index without a slot, so it stops once more keys would change nothing.</summary>
    private long CountedKeysMax => Math.Max(LargeReadKeys, _largeReads.FittingKeys);

    /// <summary>
    /// Reads a range. It is linearizable unless the request is serializable. Throws <see cref="EtcdException"/> on a timeout, a missing
    /// permission or an unavailable revision.
    /// </summary>
    public ValueTask<RangeResult> RangeAsync(RangeRequest request, Credentials credentials = default) => RangeAsync(request, credentials, null);

    internal ValueTask<RangeResult> RangeAsync(RangeRequest request, Credentials credentials, IRemoteCaller? caller)
    {
        RequestValidation.Check(request);
        Applied.CountRange();
        return ReadAsync(request, request.Serializable, ReadRange, credentials, caller);
    }

    /// <summary>Reads a range that <see cref="KeyListing.Serves"/>, with the checks of any other range.</summary>
    internal ValueTask<KeyListing> ListKeysAsync(
        RangeRequest request, ViewHold hold, long keptBytesMax, Credentials credentials, IRemoteCaller caller)
    {
        RequestValidation.Check(request);
        Applied.CountRange();
        return ReadAsync(request, request.Serializable, ReadListing, credentials, caller);

        KeyListing ReadListing(EtcdNode node, RangeRequest range) => ReadMeasured(node, range, (view, _) =>
        {
            hold.Keep(view);
            return new KeyListing(range, hold.GetView, keptBytesMax);
        });
    }

    private async ValueTask<TResult> ReadAsync<TRequest, TResult>(
        TRequest request, bool isSerializable, Func<EtcdNode, TRequest, TResult> read, Credentials credentials, IRemoteCaller? caller)
        where TRequest : RequestOp
    {
        if (!isSerializable)
        {
            await LinearizeForAsync(credentials).ConfigureAwait(false);
            await AwaitSourceAsync(request, caller).ConfigureAwait(false);
        }

        if (IsGuarded(credentials) && request is RangeRequest { RangeEnd.IsEmpty: false })
        {
            Refuse(await CheckBeforeCountingAsync(request, credentials).ConfigureAwait(false));
        }

        var keys = AddCollectedKeys(0, request) + ComparedKeysOf(request);
        if (keys < MediumReadKeys && !HasLargeValues(request))
        {
            return await ReadAllowedAsync(request, read, credentials).ConfigureAwait(false);
        }

        return keys < LargeReadKeys
            ? await ReadOnCpuAsync(request, read, credentials, caller).ConfigureAwait(false)
            : await ReadInTurnAsync(request, keys, read, credentials, caller).ConfigureAwait(false);
    }

    // Connections take turns, so that one with many reads in flight delays another by only one of them.
    private ValueTask<TResult> ReadOnCpuAsync<TRequest, TResult>(
        TRequest request, Func<EtcdNode, TRequest, TResult> read, Credentials credentials, IRemoteCaller? caller)
        where TRequest : RequestOp
        => _mediumReads.RunAsync(
            new Tenant(caller?.ConnectionName ?? string.Empty),
            Timeout.InfiniteTimeSpan,
            () => ReadAllowedAsync(request, read, credentials),
            caller?.CancellationToken ?? default);

    // Separate, so that small reads allocate no closure.
    private ValueTask<TResult> ReadInTurnAsync<TRequest, TResult>(
        TRequest request,
        long keys,
        Func<EtcdNode, TRequest, TResult> read,
        Credentials credentials,
        IRemoteCaller? caller)
        where TRequest : RequestOp
        => _largeReads.RunAsync(TenantOf(credentials), caller, keys, () =>
        {
            // Otherwise a member whose client budget is full would build a large result only to refuse it.
            if (request is RangeRequest range && ReturnsAllCounted(range))
            {
                caller?.ExpectKeys(range.Limit > 0 ? Math.Min(range.Limit, keys) : keys);
            }

            return ReadAllowedAsync(request, read, credentials);
        });

    /// <summary>Whether the result refers to the record of each counted key, up to the limit.</summary>
    private static bool ReturnsAllCounted(RangeRequest range)
        => range is { Revision: <= 0, CountOnly: false } && !HasFilters(range) && !KeyListing.Serves(range);

    /// <summary>
    /// Waits until this member has applied everything that was committed before the call, using Raft's ReadIndex. Throws
    /// <see cref="EtcdException"/> if no quorum confirms it in time.
    /// </summary>
    public ValueTask<bool> LinearizeAsync() => LinearizeForAsync(default);

    /// <param name="isReserved">For health checks, which may use the <see cref="ReservedCapacity"/>.</param>
    internal ValueTask<bool> LinearizeAsync(bool isReserved)
    {
        var read = new PendingRead(isReserved);
        _running.Actors.Requests.Tell(new AwaitRead(read));
        return read.Completion;
    }

    private async ValueTask<TResult> ReadAllowedAsync<TRequest, TResult>(
        TRequest request, Func<EtcdNode, TRequest, TResult> read, Credentials credentials)
        where TRequest : RequestOp
    {
        RefuseWhileLoading();
        var auth = Auth;
        if (!auth.IsEnabled || credentials.IsInternal)
        {
            var result = read(this, request);
            if (ReferenceEquals(auth, Auth) || credentials.IsInternal)
            {
                return result;
            }

            // Auth was enabled in the meantime.
        }

        // The auth state is published before the view. If it is unchanged after the read, the view holds nothing written under newer
        // permissions.
        var requester = await IdentifyAsync(credentials).ConfigureAwait(false);
        Refuse(AuthGuard.CheckRead(Auth, requester, request));
        var allowed = read(this, request);
        Refuse(!IsStale(requester) ? EtcdError.None : requester is { Revision: > 0 } ? EtcdError.AuthOldRevision : EtcdError.UserEmpty);
        return allowed;
    }

    private static RangeResult ReadRange(EtcdNode node, RangeRequest request)
        => ReadMeasured(node, request, static (view, request) => view.Range(request));

    private static TResult ReadMeasured<TResult>(
        EtcdNode node, RangeRequest request, Func<StoreView, RangeRequest, TResult> read)
    {
        var begun = node.Settings.Reads.RangeBegins();
        var isSuccess = false;
        try
        {
            var result = node.ReadIntact(node.View, request, read);
            isSuccess = true;
            return result;
        }
        finally
        {
            node.Settings.Reads.RangeEnded(begun, isSuccess);
        }
    }

    private static OpResult ReadTxn(EtcdNode node, TxnRequest request)
    {
        var result = node.ReadIntact(node.View, request, static (view, request) => view.Txn(request));
        node.Applied.CountRead(result);
        return result;
    }

    /// <summary>Reads a range from a view. The caller must have checked permissions.</summary>
    /// <exception cref="EtcdException">FutureRev, Compacted, or Corrupt if a record fails its checksum.</exception>
    internal RangeResult Range(StoreView view, RangeRequest request)
        => ReadIntact(view, request, static (view, request) => view.Range(request));

    /// <summary>The newest view, after checking that the requester may read the range. The view stays valid indefinitely.</summary>
    internal ValueTask<StoreView> ViewForAsync(RangeRequest request, Credentials credentials)
        => ReadAllowedAsync(request, static (node, _) => node.View, credentials);

    /// <summary>Otherwise each retry fails until the scrubber gets there, which takes hours in a large store.</summary>
    internal void RequestRepair(SegmentCorruptedException corruption)
        => _running.Actors.Scrub.Tell(new VerifySegment(corruption.SegmentId));

    // Corrupt data is never served. The client can retry after the repair, or on another member.
    internal TResult ReadIntact<TRequest, TResult>(
        StoreView view, TRequest request, Func<StoreView, TRequest, TResult> read)
    {
        try
        {
            return read(view, request);
        }
        catch (SegmentCorruptedException corruption)
        {
            RequestRepair(corruption);
            throw new EtcdException(EtcdError.Corrupt);
        }
    }

    // Whether the auth state has changed since the requester was identified, so that the check must be repeated.
    private bool IsStale(AuthInfo? requester)
    {
        var auth = Auth;
        return auth.IsEnabled && (requester is null || requester.Revision != auth.Revision);
    }

    private bool IsGuarded(Credentials credentials) => Auth.IsEnabled && !credentials.IsInternal;

    // A limit or a wait that depends on the keys of a range would reveal them, one name after another, to a caller who may not read it.
    private async ValueTask<EtcdError> CheckBeforeCountingAsync(RequestOp request, Credentials credentials)
    {
        var requester = await IdentifyAsync(credentials).ConfigureAwait(false);
        return AuthGuard.CheckRead(Auth, requester, request);
    }

    /// <summary>A cheap estimate of the number of keys that the request reads. Check the permission first.</summary>
    private long KeysOf(RequestOp request) => request switch
    {
        RangeRequest { RangeEnd.IsEmpty: true } or RangeRequest { CountOnly: true, Revision: <= 0 } => 1,
        RangeRequest { Limit: >= MediumReadKeys, Revision: <= 0 } page when IsPage(page)
            => Math.Min(page.Limit, CountOf(page)),
        RangeRequest range when IsPage(range) => range.Limit,
        RangeRequest range => CountOf(range),
        TxnRequest txn => txn.Success.Sum(KeysOf) + txn.Failure.Sum(KeysOf),
        _ => 1,
    };

    /// <summary>For a request of few keys. Check the permission first.</summary>
    private bool HasLargeValues(RequestOp request) => request switch
    {
        RangeRequest { RangeEnd.IsEmpty: false, CountOnly: false } range when !KeyListing.Serves(range)
            => View.HasRecordBytes(
                new(range.Key, range.RangeEnd),
                range is { Limit: > 0, SortTarget: not SortTarget.Value } ? range.Limit : MediumReadKeys,
                MediumReadBytes),
        TxnRequest txn => txn.Success.Any(HasLargeValues) || txn.Failure.Any(HasLargeValues),
        _ => false,
    };

    private long CountOf(RangeRequest range)
        => View.Range(new RangeRequest { Key = range.Key, RangeEnd = range.RangeEnd, CountOnly = true }).Count;

    /// <summary>Like <see cref="KeysOf"/>, but a read of an old revision also counts the keys deleted since.</summary>
    private long AddCollectedKeys(long sum, RequestOp request) => request switch
    {
        _ when sum >= CountedKeysMax => sum,
        RangeRequest { Revision: > 0, CountOnly: false, RangeEnd.IsEmpty: false } past when !IsPage(past)
            => sum + View.CountIndexed(new(past.Key, past.RangeEnd), CountedKeysMax - sum),
        TxnRequest txn => txn.Failure.Aggregate(txn.Success.Aggregate(sum, AddCollectedKeys), AddCollectedKeys),
        _ => sum + KeysOf(request),
    };

    /// <summary>
    /// What the result may take, in references to records. It stops counting beyond what a transaction may select.
    /// </summary>
    private long AddResultKeys(long sum, RequestOp request)
    {
        if (request is TxnRequest txn)
        {
            return txn.Failure.Aggregate(txn.Success.Aggregate(sum, AddResultKeys), AddResultKeys);
        }

        if (request is not RangeRequest { RangeEnd.IsEmpty: false, CountOnly: false } range
            || sum > Settings.TxnReadKeysMax)
        {
            return sum + KeysOf(request);
        }

        // An old revision may have keys and leases that are gone by now.
        var isPast = range.Revision > 0;
        var keys = isPast && !IsPage(range)
            ? View.CountIndexed(new(range.Key, range.RangeEnd), Math.Min(Settings.TxnReadKeysMax, int.MaxValue) + 1)
            : KeysOf(range);
        var leased = isPast ? keys : Math.Min(keys, _running.Replicated.Leases.KeysMax);
        return sum + keys + (range.KeysOnly ? leased * StrippedRecord.Weight : 0);
    }

    /// <summary>Whether a read ends after a few keys, because it takes them in the order of the index.</summary>
    private static bool IsPage(RangeRequest range) => range.Limit is > 0 and < LargeReadKeys
        && range is { SortOrder: SortOrder.None } or { SortTarget: SortTarget.Key }
        && !HasFilters(range);

    /// <summary>The number of keys that a transaction compares in ranges. Check the permission first.</summary>
    private long ComparedKeysOf(RequestOp request) => request is TxnRequest txn && RangesOf(txn) > 0
        ? txn.Compares.Sum(compare => KeysOf(new RangeRequest { Key = compare.Key, RangeEnd = compare.RangeEnd }))
            + txn.Success.Sum(ComparedKeysOf) + txn.Failure.Sum(ComparedKeysOf)
        : 0;

    /// <summary>The number of reads that can select several keys. One such read is bounded by the index, which fits in memory.</summary>
    private static int RangesOf(RequestOp request) => request switch
    {
        RangeRequest { RangeEnd.IsEmpty: false } => 1,
        TxnRequest txn => txn.Success.Aggregate(0, AddRanges) + txn.Failure.Aggregate(0, AddRanges)
            + txn.Compares.Aggregate(0, static (count, compare) => count + (compare.RangeEnd.IsEmpty ? 0 : 1)),
        _ => 0,
    };

    private static int AddRanges(int count, RequestOp request) => count + RangesOf(request);

    private static bool HasFilters(RangeRequest range)
        => range.MinModRevision != 0 || range.MaxModRevision != 0 || range.MinCreateRevision != 0 || range.MaxCreateRevision != 0;
}
