using ActorEtcd.Host.Client.GrpcClient;
using Grpc.Core;
using HostStatus = ActorEtcd.Host.Client.Grpc.StatusCode;

namespace ActorEtcd.Specs.Host.Support;

/// <summary>A call with many messages. One reader at a time; disposing one that has not ended cancels it.</summary>
internal sealed class EtcdStream<TRequest, TResponse>(
    IClientStreamWriter<Message<TRequest>>? requests, IAsyncStreamReader<Message<TResponse>> responses, IDisposable call) : IAsyncDisposable
{
    private Task<bool>? _reading;

    public async Task WriteAsync(TRequest request)
    {
        try
        {
            await requests!.WriteAsync(new Message<TRequest>(request));
        }
        catch (RpcException failure)
        {
            throw EtcdChannel.AsCallException(failure);
        }
        catch (Exception failure) when (failure is IOException or HttpRequestException or InvalidOperationException)
        {
            // The connection or the call has ended.
            throw new GrpcCallException(HostStatus.Unavailable, failure.Message, failure);
        }
    }

    /// <summary>Says that no more requests follow.</summary>
    public Task CompleteRequestsAsync() => requests!.CompleteAsync();

    /// <summary>
    /// Reads the next response. At the end of the stream, returns false for status OK and throws otherwise. Cancelling a read loses no
    /// response: the next read receives it.
    /// </summary>
    public async Task<(bool HasValue, TResponse Value)> TryReadAsync(CancellationToken cancellationToken = default)
    {
        try
        {
            _reading ??= responses.MoveNext(CancellationToken.None);
            bool hasValue = await _reading.WaitAsync(cancellationToken);
            _reading = null;
            return hasValue ? (true, responses.Current.Value) : (false, default!);
        }
        catch (RpcException failure)
        {
            throw EtcdChannel.AsCallException(failure);
        }
        catch (ObjectDisposedException failure)
        {
            // The library throws this instead of its cancellation if the call is disposed just as a read begins.
            throw new GrpcCallException(HostStatus.Canceled, failure.Message, failure);
        }
    }

    /// <summary>The next response; an end of the stream with OK is an error too.</summary>
    public async Task<TResponse> ReadAsync(CancellationToken cancellationToken = default)
    {
        (bool hasValue, TResponse value) = await TryReadAsync(cancellationToken);
        return hasValue ? value : throw new GrpcCallException(HostStatus.Unknown, "the server closed the stream");
    }

    /// <summary>All responses until the stream ends.</summary>
    public async IAsyncEnumerable<TResponse> ReadAllAsync()
    {
        while (await TryReadAsync() is (true, var response))
        {
            yield return response;
        }
    }

    public void Cancel() => call.Dispose();

    public ValueTask DisposeAsync()
    {
        Cancel();
        return ValueTask.CompletedTask;
    }
}
