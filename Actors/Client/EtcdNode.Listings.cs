using ActorEtcd.Auth;
using ActorEtcd.Messages;
using ActorEtcd.Requests;

namespace ActorEtcd.Client;

/// <summary>
/// Admits keys-only ranges. Other results refer to stored records, but these hold a copy of each key until the client
/// has read the response. So a large one keeps its turn for that long.
/// </summary>
public sealed partial class EtcdNode
{
    private const long LargeListingBytes = 1 << 20;

    /// <summary>A record's place in the result, and its revisions and version.</summary>
    private const int ListedBytesPerKey = 40;

    private const int SampledKeys = 256;

    private readonly UserShares _largeListings;

    internal bool HasWaitingListings => _largeListings.HasBacklog;

    internal static bool ListsKeys(RequestOp request) => request switch
    {
        RangeRequest range => range is { KeysOnly: true, CountOnly: false, RangeEnd.IsEmpty: false },
        TxnRequest txn => txn.Success.Any(ListsKeys) || txn.Failure.Any(ListsKeys),
        _ => false,
    };

    /// <summary>Runs a request for which <see cref="ListsKeys"/> holds, once there is memory for its result.</summary>
    /// <param name="serve">Makes the request and sends the response. It gets the bytes that no turn covers.</param>
    internal async ValueTask ServeListingAsync(
        RequestOp request, Credentials credentials, Func<long, ValueTask> serve, CancellationToken left)
    {
        var mayCount = !IsGuarded(credentials)
            || await CheckBeforeCountingAsync(request, credentials).ConfigureAwait(false) == EtcdError.None;
        var bytes = mayCount && View.HasIndex ? ListedBytesOf(request) : 0;
        if (bytes < LargeListingBytes)
        {
            await serve(bytes).ConfigureAwait(false);
            return;
        }

        await _largeListings.RunAsync(TenantOf(credentials), bytes, Timeout.InfiniteTimeSpan, ServeInTurnAsync, left)
            .ConfigureAwait(false);

        async ValueTask<bool> ServeInTurnAsync()
        {
            await serve(0).ConfigureAwait(false);
            return true;
        }
    }

    private static UserShares NewListingShares(long heapBytes) => new(
        "large keys-only reads in progress",
        heapBytes == 0 ? long.MaxValue : Math.Max(1, heapBytes / 8 / UserShares.SlotBytes));

    /// <summary>An estimate, by the length of each range's first keys. Check the permission first.</summary>
    private long ListedBytesOf(RequestOp request) => request switch
    {
        RangeRequest range when ListsKeys(range)
            => Math.Min(CollectedKeysOf(range), range.Limit > 0 ? range.Limit : long.MaxValue)
                * (ListedBytesPerKey + View.MeanKeyLength(new(range.Key, range.RangeEnd), SampledKeys)),
        TxnRequest txn => Math.Max(txn.Success.Sum(ListedBytesOf), txn.Failure.Sum(ListedBytesOf)),
        _ => 0,
    };
}
