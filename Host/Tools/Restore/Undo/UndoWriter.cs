using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Client.Text;
using ActorEtcd.Host.Protos.Etcdserverpb;
using Google.Protobuf;

namespace ActorEtcd.Host.Tools.Restore.Undo;

/// <summary>
/// Writes changes in transactions that require each key's mod revision. A transaction that conflicts or exceeds a limit of the server is
/// halved until the keys at fault are alone; those are left as they are. The guards also make it safe to repeat a transaction whose
/// outcome is unknown.
/// </summary>
internal sealed class UndoWriter(ClusterClient client, TimeSpan timeout, RestoreProgress progress)
{
    public const int OpsMax = 128;

    /// <summary>What a compare and an operation need beside the key and the value.</summary>
    private const int OverheadBytes = 40;

    private static readonly TimeSpan RatePause = TimeSpan.FromMilliseconds(200);

    // Within the defaults of --max-txn-ops and --max-request-bytes, and lowered when the server has others.
    private int _opsMax = OpsMax;
    private long _bytesMax = 1 << 20;

    /// <summary>The number of changes, if they come in several calls.</summary>
    public long? Total { get; init; }

    public int Written { get; private set; }

    /// <summary>The keys that were left as they are; each was reported.</summary>
    public int Refused { get; private set; }

    public async Task WriteAsync(KeyChange[] changes, CancellationToken cancellation)
    {
        // What frees space goes first, so every state on the way fits a quota that the last one fits.
        changes = [.. changes.OrderBy(static change => change.AddedBytes > 0)];
        for (var next = 0; next < changes.Length;)
        {
            cancellation.ThrowIfCancellationRequested();
            var (end, bytes) = (next + 1, SizeOf(changes[next]));
            while (end < changes.Length && end - next < _opsMax && (bytes += SizeOf(changes[end])) <= _bytesMax)
            {
                end++;
            }

            await WriteBatchAsync(changes[next..end], cancellation);
            next = end;
            progress.Report($"wrote {Written} of {Total ?? changes.Length} keys");
        }
    }

    private async Task WriteBatchAsync(KeyChange[] batch, CancellationToken cancellation)
    {
        var reason = "it was changed after the difference was shown";
        try
        {
            if ((await SendWithinRateAsync(TxnOf(batch), cancellation)).Succeeded
                || (batch is [var only] && await IsWrittenAsync(only)))
            {
                Written += batch.Length;
                return;
            }
        }
        catch (ClientRpcException refusal) when (batch.Length > 1 && refusal.Is(EtcdErrors.TooManyOps))
        {
            _opsMax = Math.Min(_opsMax, (batch.Length + 1) / 2);
        }
        catch (ClientRpcException refusal) when (refusal.Is(EtcdErrors.RequestTooLarge) || refusal.Detail.Contains("larger than max", StringComparison.Ordinal))
        {
            _bytesMax = Math.Min(_bytesMax, batch.Sum(SizeOf) / 2);
            reason = "its value and the guard exceed the cluster's --max-request-bytes";
        }

        if (batch is [var change])
        {
            progress.Warn($"{GoText.Quote(change.Key.Span)} was not written: {reason}");
            Refused++;
            return;
        }

        await WriteBatchAsync(batch[..(batch.Length / 2)], cancellation);
        await WriteBatchAsync(batch[(batch.Length / 2)..], cancellation);
    }

    private async Task<TxnResponse> SendWithinRateAsync(TxnRequest txn, CancellationToken cancellation)
    {
        while (true)
        {
            try
            {
                return await client.CallAsync(EtcdMethods.Txn, txn, timeout, isRead: true);
            }
            catch (ClientRpcException busy)
                when (busy.Detail.StartsWith(EtcdErrors.TooManyRequests.Message, StringComparison.Ordinal))
            {
                progress.Report($"waiting after {Written} keys: {busy.Message}");
                await Task.Delay(RatePause, cancellation);
            }
        }
    }

    // An earlier attempt may have been applied without a response.
    private async Task<bool> IsWrittenAsync(KeyChange change)
    {
        var found = (await client.CallAsync(EtcdMethods.Range, new RangeRequest { Key = change.Key }, timeout, isRead: true)).Kvs;
        return change.Value is { } value ? found is [{ Lease: 0 } live] && live.Value.Span.SequenceEqual(value.Span) : found.Count == 0;
    }

    private static TxnRequest TxnOf(KeyChange[] batch)
    {
        var txn = new TxnRequest();
        foreach (var (key, value, modRevision, _) in batch)
        {
            txn.Compare.Add(new Compare { Key = key, Target = Compare.Types.CompareTarget.Mod, Result = Compare.Types.CompareResult.Equal, ModRevision = modRevision });
            txn.Success.Add(value is { } bytes
                ? new RequestOp { RequestPut = new PutRequest { Key = key, Value = ByteString.CopyFrom(bytes.Span) } }
                : new RequestOp { RequestDeleteRange = new DeleteRangeRequest { Key = key } });
        }

        return txn;
    }

    private static long SizeOf(KeyChange change) => (2L * change.Key.Length) + (change.Value?.Length ?? 0) + OverheadBytes;
}
