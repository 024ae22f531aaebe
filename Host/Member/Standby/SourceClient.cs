using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.GrpcClient;

namespace ActorEtcd.Host.Member.Standby;

/// <summary>Reaches the source over gRPC.</summary>
internal sealed class SourceClient(ClusterClient client) : ISourceClient
{
    public Task<T> AttemptAsync<T>(Func<ISourceConnection, Task<T>> work, CancellationToken cancellationToken)
        => client.AttemptAsync((channel, metadata) => work(new Connection(channel, metadata, cancellationToken)), isIdempotent: true, cancellationToken);

    public bool NeedsNewToken(string error) => client.NeedsNewToken(error);

    public ValueTask DisposeAsync() => client.DisposeAsync();

    private sealed class Connection(GrpcChannel channel, IReadOnlyList<KeyValuePair<string, string>>? metadata, CancellationToken cancellationToken)
        : ISourceConnection
    {
        public ISourceConnection Anonymous() => new Connection(channel, metadata: null, cancellationToken);

        public Task<TResponse> CallAsync<TRequest, TResponse>(GrpcMethod<TRequest, TResponse> method, TRequest request, TimeSpan timeout)
            => channel.UnaryAsync(method, request, timeout, cancellationToken, metadata).AsTask();

        public async Task<ISourceStream<TResponse>> OpenAsync<TRequest, TResponse>(
            GrpcMethod<TRequest, TResponse> method, TRequest request, bool isDuplex, TimeSpan? timeout)
        {
            if (!isDuplex)
            {
                return new Responses<TRequest, TResponse>(channel.ServerStreaming(method, request, timeout, cancellationToken, metadata), cancellationToken);
            }

            var call = channel.Duplex(method, timeout, cancellationToken, metadata);
            await call.WriteAsync(request).ConfigureAwait(false);
            return new Responses<TRequest, TResponse>(call, cancellationToken);
        }
    }

    private sealed class Responses<TRequest, TResponse>(DuplexCall<TRequest, TResponse> call, CancellationToken cancellationToken) : ISourceStream<TResponse>
    {
        public Task<(bool HasValue, TResponse Value)> TryReadAsync() => call.TryReadAsync(cancellationToken).AsTask();

        public ValueTask DisposeAsync() => call.DisposeAsync();
    }
}
