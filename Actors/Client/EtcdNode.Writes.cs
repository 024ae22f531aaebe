using System.Buffers;
using ActorEtcd.Apply;
using ActorEtcd.Auth;
using ActorEtcd.Messages;
using ActorEtcd.Requests;
using ActorEtcd.Store;

namespace ActorEtcd.Client;

/// <summary>
/// The write path: validate the request, add its id and user, encode it, and pass it to <see cref="WriteAdmission"/>.
/// The request completes when this member has applied it.
/// </summary>
public sealed partial class EtcdNode
{
    private const long LargeResultKeys = 1000;

    /// <summary>Limits writes that also read many keys, because all results of a batch of entries exist at once.</summary>
    private readonly UserShares _largeWrites = new("large transactions in progress", 2);

    public ValueTask<OpResult> PutAsync(PutRequest request, Credentials credentials = default)
    {
        RequestValidation.Check(request);
        return SubmitAsync(request, credentials);
    }

    /// <summary>
    /// Submits an encoded etcd <c>PutRequest</c>. With auth disabled its bytes are copied once, into the log entry, and validated in
    /// place.
    /// </summary>
    /// <exception cref="Wire.MalformedMessageException">The bytes are not a valid put request.</exception>
    internal ValueTask<OpResult> PutAsync(in ReadOnlySequence<byte> encoded, Credentials credentials = default)
    {
        if (Auth.IsEnabled || credentials.IsInternal)
        {
            return PutAsync(KvCodec.ReadPut(encoded.ToArray()), credentials);
        }

        var requestId = NextRequestId();
        var payload = CommandCodec.WrapPut(requestId, (int)encoded.Length, out var body);
        encoded.CopyTo(body.Span);
        var request = KvCodec.ReadPut(body);
        RequestValidation.Check(request);
        return _admission.SubmitAsync(new(requestId, request, payload, credentials.Caller));
    }

    /// <summary>A put without a requester whose command is encoded already, with <paramref name="requestId"/> from <see cref="NextRequestId"/>.</summary>
    /// <exception cref="ArgumentException">The payload is not an encoded put.</exception>
    internal ValueTask<OpResult> PutEncodedAsync(ulong requestId, PutRequest request, ReadOnlyMemory<byte> payload)
    {
        // Only here does a caller supply a whole log entry, and an unknown command would stop every member.
        payload = payload.ToArray();
        if (!CommandCodec.IsPut(payload))
        {
            throw new ArgumentException("The payload is not an encoded put command.", nameof(payload));
        }

        RequestValidation.Check(request);
        return _admission.SubmitAsync(new(requestId, request, payload, Caller: null));
    }

    internal ulong NextRequestId() => Settings.RequestIds.Next();

    public ValueTask<OpResult> DeleteRangeAsync(DeleteRangeRequest request, Credentials credentials = default)
    {
        RequestValidation.Check(request);
        return SubmitAsync(request, credentials);
    }

    /// <summary>A transaction that writes goes through the log; one that only reads is read like a range.</summary>
    public ValueTask<OpResult> TxnAsync(TxnRequest request, Credentials credentials = default) => TxnAsync(request, credentials, null);

    internal ValueTask<OpResult> TxnAsync(TxnRequest request, Credentials credentials, IRemoteCaller? caller)
    {
        RequestValidation.Check(request, Settings.TxnOpsMax);
        var ranges = RangesOf(request);
        var countsKeys = ranges > 0 || (caller is not null && MayBeRefusedAfterDeletes(request));
        return countsKeys && IsGuarded(credentials)
            ? TxnGuardedAsync(request, ranges, credentials, caller)
            : TxnAsync(request, ranges, credentials, caller);
    }

    private async ValueTask<OpResult> TxnGuardedAsync(TxnRequest request, int ranges, Credentials credentials, IRemoteCaller? caller)
    {
        if (await CheckBeforeCountingAsync(request, credentials).ConfigureAwait(false) != EtcdError.None)
        {
            // This member may not have applied the grant yet.
            if (!TxnReads.IsReadOnly(request) || !TxnReads.IsSerializable(request))
            {
                await LinearizeForAsync(credentials).ConfigureAwait(false);
            }

            Refuse(await CheckBeforeCountingAsync(request, credentials).ConfigureAwait(false));
        }

        return await TxnAsync(request, ranges, credentials, caller).ConfigureAwait(false);
    }

    private ValueTask<OpResult> TxnAsync(TxnRequest request, int ranges, Credentials credentials, IRemoteCaller? caller)
    {
        var keys = ranges > 0 ? AddResultKeys(ComparedKeysOf(request), request) : 0;
        if (ranges > 1 && keys > Settings.TxnReadKeysMax)
        {
            throw new EtcdException(
                EtcdError.RequestTooLarge, $"several ranges may read {Settings.TxnReadKeysMax} keys together");
        }

        if (TxnReads.IsReadOnly(request))
        {
            return ReadAsync(request, TxnReads.IsSerializable(request), ReadTxn, credentials, caller);
        }

        var mayScan = ranges > 0 || MayBeRefusedAfterDeletes(request);
        return caller is not null && mayScan && AddScannedKeys(keys, request) >= LargeResultKeys
            ? SubmitInTurnAsync(request, hasLargeResult: keys >= LargeResultKeys, credentials, caller)
            : SubmitAsync(request, credentials);
    }

    // A delete that succeeds visits each key once. One that a refused put takes back can be repeated without end.
    private static bool MayBeRefusedAfterDeletes(TxnRequest txn) => DeletesRange(txn) && AlarmGuard.TakesSpace(txn);

    private static bool DeletesRange(RequestOp request) => request is DeleteRangeRequest { RangeEnd.IsEmpty: false }
        || (request is TxnRequest txn && (txn.Success.Any(DeletesRange) || txn.Failure.Any(DeletesRange)));

    /// <summary>Adds the keys that the request may visit without returning them. Check the permission first.</summary>
    private long AddScannedKeys(long sum, RequestOp request) => sum >= LargeResultKeys ? sum : request switch
    {
        DeleteRangeRequest delete => sum + KeysOf(new RangeRequest { Key = delete.Key, RangeEnd = delete.RangeEnd }),
        RangeRequest { Revision: > 0 } past => sum + View.CountIndexed(new(past.Key, past.RangeEnd), LargeResultKeys),
        TxnRequest txn => txn.Failure.Aggregate(txn.Success.Aggregate(sum, AddScannedKeys), AddScannedKeys),
        _ => sum,
    };

    /// <summary>
    /// Compacts the history. A physical compaction waits, without a timeout, until this member's index has dropped the revisions.
    /// </summary>
    public ValueTask<OpResult> CompactAsync(CompactionRequest request) => CompactAsync(request, caller: null);

    internal async ValueTask<OpResult> CompactAsync(CompactionRequest request, Caller? caller)
    {
        var result = await SubmitAsync(request, caller: caller).ConfigureAwait(false);
        if (request.Physical)
        {
            await Compactor.AwaitCompactionAsync().ConfigureAwait(false);
        }

        return result;
    }

    private ValueTask<OpResult> SubmitInTurnAsync(
        TxnRequest request, bool hasLargeResult, Credentials credentials, IRemoteCaller caller)
        => _largeWrites.RunInTurnAsync(TenantOf(credentials), caller, () =>
        {
            if (hasLargeResult)
            {
                caller.ExpectKeys(AddResultKeys(0, request));
            }

            return SubmitAsync(request, credentials);
        });

    // An internal command names its requester even while auth is disabled: auth may be enabled before the command is applied.
    private ValueTask<OpResult> SubmitAsync(RaftCommand command, Credentials credentials)
        => credentials.IsInternal && command is not AuthRequest.Authenticate ? SubmitAsync(command, AuthInfo.Internal, credentials.Caller)
            : Auth.IsEnabled ? SubmitGuardedAsync(command, credentials)
            : SubmitAsync(command, caller: credentials.Caller);

    private async ValueTask<OpResult> SubmitGuardedAsync(RaftCommand command, Credentials credentials)
    {
        var requester = command is AuthRequest.Authenticate
            ? null
            : await IdentifyAsync(credentials).ConfigureAwait(false);
        return await SubmitAsync(command, requester, credentials.Caller).ConfigureAwait(false);
    }

    private ValueTask<OpResult> SubmitAsync(RaftCommand command, AuthInfo? requester = null, Caller? caller = null)
    {
        var requestId = NextRequestId();
        var payload = CommandCodec.Encode(requestId, command, requester);
        return _admission.SubmitAsync(new(requestId, command, payload, caller));
    }
}
