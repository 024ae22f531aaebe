using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.GrpcClient;

namespace ActorEtcd.Host.Tools.Bench;

/// <summary>A benchmark connection that fails over to the next endpoint when it is lost.</summary>
internal sealed class BenchConnection : IAsyncDisposable
{
    private static readonly TimeSpan ReconnectPause = TimeSpan.FromMilliseconds(50);

    private readonly BenchOptions _options;
    private readonly SemaphoreSlim _opening = new(1);
    private GrpcChannel _channel;
    private int _endpoint;

    private BenchConnection(BenchOptions options, int endpoint, GrpcChannel channel)
    {
        _options = options;
        _endpoint = endpoint;
        _channel = channel;
    }

    public GrpcChannel Channel => Volatile.Read(ref _channel);

    public static async Task<BenchConnection> OpenAsync(BenchOptions options, int number)
    {
        int endpoint = number % options.Endpoints.Length;
        return new BenchConnection(options, endpoint, await BenchConnections.DialAsync(options, options.Endpoints[endpoint]));
    }

    /// <summary>
    /// Makes a call, and repeats it at the next endpoints only if it has had no effect and its connection is gone. A
    /// refusal or a lost read is a result of the run.
    /// </summary>
    public async ValueTask<TResponse> CallAsync<TRequest, TResponse>(
        GrpcMethod<TRequest, TResponse> method, TRequest request)
    {
        for (int attempt = 0; ; attempt++)
        {
            GrpcChannel channel = Channel;
            try
            {
                return await channel.UnaryAsync(method, request).ConfigureAwait(false);
            }
            catch (GrpcCallException failure) when (!channel.TakesCalls)
            {
                await ReopenAsync().ConfigureAwait(false);
                if (!RetryRule.MayRepeat(failure, isIdempotent: false) || attempt == _options.Endpoints.Length)
                {
                    throw;
                }
            }
        }
    }

    /// <summary>Returns when the connection is open or one attempt to open it has failed.</summary>
    private async Task ReopenAsync()
    {
        await _opening.WaitAsync().ConfigureAwait(false);
        try
        {
            if (Channel.TakesCalls)
            {
                return;
            }

            // The old connection is closed, or the server closes it after the calls in progress.
            _endpoint = (_endpoint + 1) % _options.Endpoints.Length;
            Volatile.Write(ref _channel, await BenchConnections.DialAsync(_options, _options.Endpoints[_endpoint]).ConfigureAwait(false));
        }
        catch (GrpcCallException)
        {
            await Task.Delay(ReconnectPause).ConfigureAwait(false);
        }
        finally
        {
            _opening.Release();
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Channel.DisposeAsync();
        _opening.Dispose();
    }
}
