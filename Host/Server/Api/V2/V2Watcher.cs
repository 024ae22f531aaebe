using System.Threading.Channels;
using ActorEtcd.V2;

namespace ActorEtcd.Host.Server.Api.V2;

/// <summary>Buffers the events of one v2 watch between the hub and the HTTP response.</summary>
internal sealed class V2Watcher : IV2Watcher
{
    /// <summary>The buffer size, as in etcd. A client that falls further behind has its watch closed.</summary>
    private const int EventsMax = 100;

    private readonly Channel<V2Event> _events = Channel.CreateBounded<V2Event>(EventsMax);
    private readonly TaskCompletionSource<(ulong Index, V2Error? Error)> _started = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes with the store index at which the watch started, or with an error.</summary>
    public Task<(ulong Index, V2Error? Error)> StartedAsync => _started.Task;

    public ChannelReader<V2Event> Events => _events.Reader;

    public void Started(ulong storeIndex) => _started.TrySetResult((storeIndex, null));

    public void Refused(V2Error error) => _started.TrySetResult((0, error));

    public bool TryPush(V2Event storeEvent) => _events.Writer.TryWrite(storeEvent);

    public void Ended()
    {
        _started.TrySetResult((0, new V2Error(V2ErrorCode.RaftInternal, "etcdserver: server stopped", 0)));
        _events.Writer.TryComplete();
    }
}
