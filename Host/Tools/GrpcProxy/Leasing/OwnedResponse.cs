using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Protos.Mvccpb;
using Google.Protobuf;

namespace ActorEtcd.Host.Tools.GrpcProxy.Leasing;

/// <summary>Builds the response that a member would send, from owned keys.</summary>
internal static class OwnedResponse
{
    private const int OperationsMax = 128;

    /// <summary>Whether the request is an unsorted read of one key at the current revision.</summary>
    public static bool IsPlain(RangeRequest request) => !request.Key.IsEmpty && request.RangeEnd.IsEmpty && request.Revision <= 0
        && request.SortOrder == RangeRequest.Types.SortOrder.None && request.SortTarget == RangeRequest.Types.SortTarget.Key;

    public static RangeResponse Of(RangeRequest request, KeyValue? pair)
    {
        var response = new RangeResponse { Count = pair is null ? 0 : 1 };
        if (pair is not null && !request.CountOnly && Fits(request, pair))
        {
            var result = pair;
            if (request.KeysOnly)
            {
                result = pair.Clone();
                result.Value = ByteString.Empty;
            }

            response.Kvs.Add(result);
        }

        return response;
    }

    /// <summary>
    /// Evaluates a transaction locally. Returns null if it writes, needs a key that is not owned, or might fail validation.
    /// </summary>
    public static TxnResponse? Of(TxnRequest request, Func<ByteString, OwnedKey?> find)
    {
        if (request.Compare.Count > OperationsMax || !IsClearlyValid(request.Success) || !IsClearlyValid(request.Failure))
        {
            return null;
        }

        var holds = true;
        foreach (var compare in request.Compare)
        {
            if (!compare.RangeEnd.IsEmpty || find(compare.Key) is not { } owned)
            {
                return null;
            }

            holds &= Holds(compare, owned.Pair);
        }

        var response = new TxnResponse { Succeeded = holds };
        foreach (var operation in holds ? request.Success : request.Failure)
        {
            if (operation.RequestRange is not { } range || !IsPlain(range) || find(range.Key) is not { } owned)
            {
                return null;
            }

            response.Responses.Add(new ResponseOp { ResponseRange = Of(range, owned.Pair) });
        }

        return response;
    }

    public static bool Holds(Compare compare, KeyValue? pair)
    {
        if (pair is null && compare.Target == Compare.Types.CompareTarget.Value)
        {
            return false;
        }

        var order = compare.Target switch
        {
            Compare.Types.CompareTarget.Value => pair!.Value.Span.SequenceCompareTo(compare.Value.Span),
            Compare.Types.CompareTarget.Create => (pair?.CreateRevision ?? 0).CompareTo(compare.CreateRevision),
            Compare.Types.CompareTarget.Mod => (pair?.ModRevision ?? 0).CompareTo(compare.ModRevision),
            Compare.Types.CompareTarget.Version => (pair?.Version ?? 0).CompareTo(compare.Version),
            Compare.Types.CompareTarget.Lease => (pair?.Lease ?? 0).CompareTo(compare.Lease),
            _ => 0,
        };
        return compare.Result switch
        {
            Compare.Types.CompareResult.Equal => order == 0,
            Compare.Types.CompareResult.NotEqual => order != 0,
            Compare.Types.CompareResult.Greater => order > 0,
            Compare.Types.CompareResult.Less => order < 0,
            _ => true,
        };
    }

    private static bool Fits(RangeRequest request, KeyValue pair)
        => IsWithin(pair.ModRevision, request.MinModRevision, request.MaxModRevision)
            && IsWithin(pair.CreateRevision, request.MinCreateRevision, request.MaxCreateRevision);

    private static bool IsWithin(long revision, long min, long max) => (min == 0 || revision >= min) && (max == 0 || revision <= max);

    // Members validate both branches regardless of which one runs, so both must be clearly valid.
    private static bool IsClearlyValid(IReadOnlyCollection<RequestOp> operations)
        => operations.Count <= OperationsMax
            && operations.Count(static operation => operation.RequestCase != RequestOp.RequestOneofCase.RequestRange) <= 1
            && operations.All(static operation => operation.RequestCase switch
            {
                RequestOp.RequestOneofCase.RequestRange => !operation.RequestRange.Key.IsEmpty,
                RequestOp.RequestOneofCase.RequestPut => operation.RequestPut is { IgnoreValue: false, IgnoreLease: false, Lease: 0, Key.IsEmpty: false },
                RequestOp.RequestOneofCase.RequestDeleteRange => !operation.RequestDeleteRange.Key.IsEmpty,
                _ => false,
            });
}
