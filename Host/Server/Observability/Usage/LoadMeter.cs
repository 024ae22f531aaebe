using System.Buffers;
using System.Collections.Concurrent;
using ActorEtcd.Host.Server.Api.Grpc;

namespace ActorEtcd.Host.Server.Observability.Usage;

/// <summary>Observes the load of a member's clients: samples of their messages, and their open watchers.</summary>
/// <param name="identify">Returns a call's user, or an empty string.</param>
internal sealed class LoadMeter(Func<GrpcCall, string> identify, TimeProvider time, Random random) : IMessageObserver
{
    private readonly ConcurrentDictionary<StreamWatchers, bool> _streams = new();

    public MessageSampler Requests { get; } = new(KeyGroups.KeyBytesMax, time, random);

    /// <summary>Sampled separately, so that a flood of watch events does not displace the requests.</summary>
    public MessageSampler Responses { get; } = new(keyBytes: 0, time, random);

    public IEnumerable<StreamWatchers> Streams => _streams.Select(static stream => stream.Key);

    public void Received(GrpcCall call)
    {
        if (call.Method.IsOpenEnded)
        {
            // The stream can outlive its token.
            UserOf(call);
        }

        if (Requests.ShouldSample(call.Request.Length, out var messages))
        {
            SampleRequest(call, messages);
        }
    }

    public void Sent(GrpcCall call, long bytes)
    {
        if (Responses.ShouldSample(bytes, out var messages))
        {
            Responses.Add(messages, bytes, UserOf(call), call.RemoteAddress, key: default);
        }
    }

    /// <summary>Counts a watch stream's watchers until the result is disposed.</summary>
    public StreamWatchers OpenStream(GrpcCall call)
    {
        var stream = new StreamWatchers(identify(call), call.RemoteAddress, closed => _streams.TryRemove(closed, out _));
        _streams[stream] = true;
        return stream;
    }

    /// <summary>Updates the user after a permission check, which may have waited for a new token to reach this member.</summary>
    public void Authorized(GrpcCall call, StreamWatchers stream)
    {
        if (stream.User.Length == 0)
        {
            stream.User = call.ObservedUser = identify(call);
        }
    }

    private string UserOf(GrpcCall call) => call.ObservedUser ??= identify(call);

    private void SampleRequest(GrpcCall call, double messages)
    {
        var request = call.Request;
        Span<byte> head = stackalloc byte[(int)Math.Min(request.Length, RequestKey.HeadBytes)];
        request.Slice(0, head.Length).CopyTo(head);
        Requests.Add(messages, request.Length, UserOf(call), call.RemoteAddress, RequestKey.Of(call.Method.Service, call.Method.Name, head));
    }
}
