using ActorEtcd.Client;
using ActorEtcd.Host.Client.GrpcClient;
using Rpc = ActorEtcd.Host.Protos.Etcdserverpb;

namespace ActorEtcd.Host.Api.Backends;

// Compaction, status and snapshots.
internal sealed partial class RemoteBackend
{
    public Task CompactAsync(long revision, CancellationToken cancellationToken) => CallAsync(
        EtcdMethods.Compact, new Rpc.CompactionRequest { Revision = revision }, isIdempotent: true, cancellationToken);

    public async Task<EtcdStatus> StatusAsync(CancellationToken cancellationToken)
    {
        var status = await CallAsync(EtcdMethods.Status, new Rpc.StatusRequest(), isIdempotent: true, cancellationToken)
            .ConfigureAwait(false);
        return new(
            new MemberId(status.Header.MemberId),
            new MemberId(status.Leader),
            status.Header.Revision,
            status.DbSizeInUse,
            status.DbSizeQuota);
    }

    public async Task SnapshotAsync(Func<ReadOnlyMemory<byte>, Task> write, CancellationToken cancellationToken)
    {
        // Also finds a member that serves, because the stream is not repeated.
        await LinearizeAsync(cancellationToken).ConfigureAwait(false);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _terminated);
        try
        {
            await _client.AttemptAsync(ReceiveAsync, isIdempotent: false, either.Token).ConfigureAwait(false);
        }
        catch (Exception failure) when (Translate(failure, isIdempotent: true, cancellationToken) is { } translated)
        {
            throw translated;
        }

        async Task<bool> ReceiveAsync(GrpcChannel channel, IReadOnlyList<KeyValuePair<string, string>>? metadata)
        {
            var call = channel.Duplex(EtcdMethods.Snapshot, cancellationToken: either.Token, metadata: metadata);
            await using (call.ConfigureAwait(false))
            {
                // The server may refuse the stream before the request is written. Only a read tells why.
                await call.WriteAsync(new()).AsTask().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                call.CompleteRequests();
                await foreach (var piece in call.ReadAllAsync(either.Token).ConfigureAwait(false))
                {
                    await write(piece.Blob.Memory).ConfigureAwait(false);
                }
            }

            return true;
        }
    }
}
