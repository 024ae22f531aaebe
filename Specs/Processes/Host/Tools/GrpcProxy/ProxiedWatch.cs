using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Protos.Mvccpb;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Support;

namespace ActorEtcd.Specs.Processes.Host.Tools.GrpcProxy;

/// <summary>A watch on its own stream that records its responses.</summary>
internal sealed class ProxiedWatch : IAsyncDisposable
{
    private static readonly TimeSpan Within = TimeSpan.FromSeconds(120);

    private readonly EtcdStream<WatchRequest, WatchResponse> _call;
    private readonly object _gate = new();
    private readonly List<WatchResponse> _responses = [];
    private readonly Task _reading;
    private volatile GrpcCallException? _failure;

    private ProxiedWatch(EtcdStream<WatchRequest, WatchResponse> call)
    {
        _call = call;
        _reading = ReadAsync();
    }

    /// <summary>All received responses, in order.</summary>
    public IReadOnlyList<WatchResponse> Responses
    {
        get
        {
            lock (_gate)
            {
                return [.. _responses];
            }
        }
    }

    public IReadOnlyList<Event> Events => [.. Responses.SelectMany(static response => response.Events)];

    /// <summary>Returns when the response to the create request arrives.</summary>
    public static async Task<ProxiedWatch> StartAsync(
        EtcdChannel channel, WatchCreateRequest create, IReadOnlyList<KeyValuePair<string, string>>? metadata = null)
    {
        EtcdStream<WatchRequest, WatchResponse> call = channel.Duplex(EtcdMethods.Watch, metadata: metadata);
        await call.WriteAsync(new WatchRequest { CreateRequest = create });
        var watch = new ProxiedWatch(call);
        await watch.UntilAsync("the watch to get a response", static seen => seen.Responses.Count > 0 || seen._failure is not null);
        return watch.Responses.Count > 0 ? watch : throw watch._failure!;
    }

    public Task UntilAsync(string what, Func<ProxiedWatch, bool> condition)
        => Poll.UntilAsync(what, Within, () => Task.FromResult(condition(this)));

    public Task SendAsync(WatchRequest request) => _call.WriteAsync(request);

    public async ValueTask DisposeAsync()
    {
        await _call.DisposeAsync();
        await _reading;
    }

    private async Task ReadAsync()
    {
        try
        {
            await foreach (WatchResponse response in _call.ReadAllAsync())
            {
                lock (_gate)
                {
                    _responses.Add(response);
                }
            }
        }
        catch (GrpcCallException failure)
        {
            // Expected at teardown; otherwise the spec fails on the missing responses.
            _failure = failure;
        }
    }
}
