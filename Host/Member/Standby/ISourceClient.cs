using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.GrpcClient;

namespace ActorEtcd.Host.Member.Standby;

/// <summary>A client of the source, with one connection and one login at a time.</summary>
internal interface ISourceClient : IAsyncDisposable
{
    /// <summary>Runs the work once. After a transient failure, the next attempt uses another endpoint or token.</summary>
    /// <exception cref="ClientRpcException">The source failed.</exception>
    Task<T> AttemptAsync<T>(Func<ISourceConnection, Task<T>> work, CancellationToken cancellationToken);

    /// <inheritdoc cref="ClusterClient.NeedsNewToken"/>
    bool NeedsNewToken(string error);
}

/// <summary>A connection to one member of the source, for one attempt. Calls fail with <see cref="GrpcCallException"/>.</summary>
internal interface ISourceConnection
{
    /// <summary>The same connection, without the token.</summary>
    ISourceConnection Anonymous();

    Task<TResponse> CallAsync<TRequest, TResponse>(GrpcMethod<TRequest, TResponse> method, TRequest request, TimeSpan timeout);

    /// <summary>Starts a streaming call with its only request.</summary>
    /// <param name="isDuplex">Whether the method takes further requests, so that the stream must stay open for them.</param>
    Task<ISourceStream<TResponse>> OpenAsync<TRequest, TResponse>(GrpcMethod<TRequest, TResponse> method, TRequest request, bool isDuplex, TimeSpan? timeout);
}

/// <summary>The responses of a streaming call. Disposing it cancels the call.</summary>
internal interface ISourceStream<T> : IAsyncDisposable
{
    /// <returns>No value at the end of the stream.</returns>
    Task<(bool HasValue, T Value)> TryReadAsync();
}
