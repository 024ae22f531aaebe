using System.Buffers;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Member.Routes;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Server.Api.Forwarding;
using ActorEtcd.Host.Server.Api.Grpc;
using Google.Protobuf;

namespace ActorEtcd.Host.Tools.GrpcProxy;

/// <summary>The proxy's <c>KV</c> service. Serializable reads without credentials are served from a response cache.</summary>
/// <param name="upstream">Handles compaction requests.</param>
/// <param name="kv">Handles all other requests.</param>
/// <param name="access">Decides whether the cache may be used.</param>
/// <param name="leases">Null without a namespace.</param>
/// <param name="seen">The highest revision that clients may have observed.</param>
/// <param name="metrics">Cache metrics.</param>
/// <param name="ordersReads">Whether response revisions must be monotonic.</param>
internal sealed class KvProxy(
    Upstream upstream, IClusterKv kv, AnonymousAccess access, NamespacedLeases? leases, RevisionsSeen seen, ProxyMetrics metrics, bool ordersReads)
{
    private const int EntriesMax = 2048;

    private readonly RangeCache _cache = new(EntriesMax, ProxyMemory.CacheBytesMax, TimeProvider.System);

    public void Register(GrpcMethodTable table, KeyNamespace space)
    {
        var txnParser = space.ParserOf(TxnRequest.Parser);
        table
            .Unary(Rpcs.Range, space.ParserOf(RangeRequest.Parser), RangeAsync)
            .Unary(Rpcs.Put, space.ParserOf(PutRequest.Parser), PutAsync)
            .Unary(Rpcs.DeleteRange, space.ParserOf(DeleteRangeRequest.Parser), DeleteRangeAsync)
            .Add(Rpcs.Txn, GrpcMethodType.Unary, call => TxnAsync(ParseTxn(call, txnParser), call));
        if (space.IsWhole)
        {
            table.Unary(Rpcs.Compact, CompactionRequest.Parser, CompactAsync);
        }
    }

    private async ValueTask RangeAsync(RangeRequest request, GrpcCall call)
    {
        var context = CallContext.Of(call);
        if (!context.IsAnonymous)
        {
            await call.RespondEncodedAsync(await kv.RangeAsync(request, context));
            return;
        }

        var keys = new KeyInterval(request.Key, request.RangeEnd);
        var entry = AsSerializable(request);
        if (request.Serializable && await CachedAsync(context, entry, request.Revision) is { } kept)
        {
            await call.RespondEncodedAsync(kept);
            return;
        }

        var begun = _cache.Begin();
        var revision = request.Revision;
        var response = await kv.RangeAsync(request, context);
        _cache.Add(entry, keys, revision, response.Span, begun);
        metrics.CacheKeys.Set(_cache.Count);
        await call.RespondEncodedAsync(response);
    }

    private static ByteString AsSerializable(RangeRequest request)
    {
        var isSerializable = request.Serializable;
        request.Serializable = true;
        var encoded = request.ToByteString();
        request.Serializable = isSerializable;
        return encoded;
    }

    private async ValueTask<byte[]?> CachedAsync(CallContext context, ByteString entry, long revision)
    {
        if (_cache.IsCompacted(revision))
        {
            await access.RequireAsync(context);
            metrics.CacheHits.Increment();
            throw EtcdErrors.Compacted.ToException();
        }

        var kept = _cache.Find(entry);
        if (kept is not null && ordersReads && HeaderRevision.Of(kept) < seen.Newest)
        {
            // A client has already observed a later revision, so treat this entry as a miss.
            kept = null;
        }

        await (kept is null ? Task.CompletedTask : access.RequireAsync(context));
        (kept is null ? metrics.CacheMisses : metrics.CacheHits).Increment();
        return kept;
    }

    private async ValueTask PutAsync(PutRequest request, GrpcCall call)
    {
        await (leases?.RequireUsableAsync(request.Lease, call) ?? Task.CompletedTask);
        KeyInterval[] written = [new KeyInterval(request.Key, ByteString.Empty)];
        await call.RespondEncodedAsync(await WriteAsync(written, kv.PutAsync, request, call));
    }

    private async ValueTask DeleteRangeAsync(DeleteRangeRequest request, GrpcCall call)
    {
        KeyInterval[] written = [new KeyInterval(request.Key, request.RangeEnd)];
        await call.RespondEncodedAsync(await WriteAsync(written, kv.DeleteRangeAsync, request, call));
    }

    private static TxnRequest ParseTxn(GrpcCall call, Google.Protobuf.MessageParser<TxnRequest> parser)
    {
        var encoded = HeapLimit.WithLargeArrays(call.Request, static request => request.ToArray());
        Server.Api.Services.KvService.ReserveForTxn(call, encoded);
        return call.ParseRequest(parser);
    }

    private async ValueTask TxnAsync(TxnRequest request, GrpcCall call)
    {
        await (leases?.RequireUsableAsync(request, call) ?? Task.CompletedTask);
        var written = TxnKeys.Written(request);
        KeyInterval[] compared = [.. request.Compare.Select(static compare => new KeyInterval(compare.Key, compare.RangeEnd))];
        var response = await WriteAsync(written, kv.TxnAsync, request, call);

        // Invalidate compared keys too: the comparison may have shown that their cached values are stale.
        InvalidateAll(compared);
        await call.RespondEncodedAsync(response);
    }

    private async ValueTask CompactAsync(CompactionRequest request, GrpcCall call)
    {
        var response = await upstream.UnaryAsync(RawMethod.Compact, request.ToByteArray(), CallContext.Of(call), mayRepeat: false);
        _cache.Compact(request.Revision);
        await call.RespondEncodedAsync(response);
    }

    private async Task<ReadOnlyMemory<byte>> WriteAsync<TRequest>(
        IReadOnlyList<KeyInterval> written,
        Func<TRequest, CallContext, Task<ReadOnlyMemory<byte>>> write,
        TRequest request,
        GrpcCall call)
    {
        InvalidateAll(written);
        try
        {
            return await write(request, CallContext.Of(call));
        }
        finally
        {
            // Invalidate again regardless of the outcome: a concurrent read may have cached the old value.
            InvalidateAll(written);
        }
    }

    private void InvalidateAll(IReadOnlyList<KeyInterval> written)
    {
        foreach (var keys in written)
        {
            _cache.Invalidate(keys);
        }

        metrics.CacheKeys.Set(_cache.Count);
    }
}
