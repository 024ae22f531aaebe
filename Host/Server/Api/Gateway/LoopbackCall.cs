using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Server.Api.Grpc;
using ActorEtcd.Host.Server.Net.Budgets;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;

namespace ActorEtcd.Host.Server.Api.Gateway;

/// <summary>
/// An in-process gRPC call over pipes. It follows the same code path as a network call, with the same checks, limits, metrics and
/// backpressure in both directions.
/// </summary>
internal sealed class LoopbackCall
{
    /// <summary>Larger responses are written and transcoded incrementally, with backpressure.</summary>
    public const int WholeBytesMax = 64 * 1024;

    private const int PrefixBytes = 5;

    private readonly MethodDescriptor _method;
    private readonly Pipe _requests = new();
    private readonly Pipe _responses = new();
    private readonly GrpcFrameReader _frames;
    private readonly GrpcCall _call;
    private GrpcStatus? _refusal;

    public LoopbackCall(
        MethodDescriptor method,
        IHeaderDictionary metadata,
        IHttpConnectionFeature? connection,
        ClientAccount? account,
        CancellationToken aborted,
        ClientKey? clientKey = null)
    {
        _method = method;
        var pipes = new LoopbackFeatures(_requests.Reader, _responses.Writer, aborted);
        var features = new FeatureCollection();
        features.Set<IHttpRequestFeature>(new HttpRequestFeature
        {
            Method = HttpMethods.Post,
            Path = $"/{method.Service.FullName}/{method.Name}",
            Protocol = HttpProtocol.Http2,
            Headers = metadata,
        });
        features.Set<IHttpResponseFeature>(new HttpResponseFeature());
        features.Set<IHttpResponseBodyFeature>(pipes);
        features.Set<IRequestBodyPipeFeature>(pipes);
        features.Set<IHttpRequestLifetimeFeature>(pipes);
        features.Set<IHttpResponseTrailersFeature>(pipes);
        features.Set(connection);
        features.Set(account);
        _call = new GrpcCall(features) { WholeBytesMax = WholeBytesMax, JsonClientKey = clientKey, IsJson = true };

        // The messages of a stream are transcoded whole, so they are charged like requests.
        _frames = new GrpcFrameReader(method.IsServerStreaming ? new BufferCharge(account) : null);
        _frames.Begin(_responses.Reader, int.MaxValue, gzip: false);
    }

    /// <summary>The call's final status, valid after <see cref="RunAsync"/> completes.</summary>
    public GrpcStatus Outcome => _refusal ?? _call.Outcome;

    /// <summary>Whether the call only reads, so that its response may still be refused.</summary>
    public bool IsRange => _method.Name == "Range";

    /// <summary>Runs the call to completion. The caller must read responses concurrently.</summary>
    public async Task RunAsync(GrpcMethodTable methods, GrpcOptions options, ILogger logger)
    {
        try
        {
            await _call.RunAsync(methods, options, logger);
        }
        finally
        {
            await _responses.Writer.CompleteAsync();
            await _requests.Reader.CompleteAsync();
        }
    }

    /// <summary>Sends a request; returns false if the call has stopped reading.</summary>
    public async ValueTask<bool> SendAsync(IMessage request)
    {
        var size = request.CalculateSize();
        var frame = _requests.Writer.GetMemory(PrefixBytes + size)[..(PrefixBytes + size)];
        frame.Span[0] = 0;
        BinaryPrimitives.WriteInt32BigEndian(frame.Span[1..], size);
        request.WriteTo(frame.Span[PrefixBytes..]);
        _requests.Writer.Advance(frame.Length);
        return !(await _requests.Writer.FlushAsync()).IsCompleted;
    }

    /// <param name="failure">Fails the call at its next read.</param>
    public ValueTask CompleteRequestsAsync(Exception? failure = null) => _requests.Writer.CompleteAsync(failure);

    /// <summary>Peeks at the length of the next response; returns 0 if it is compressed or there is none.</summary>
    public async ValueTask<long> NextLengthAsync()
    {
        while (true)
        {
            var result = await _responses.Reader.ReadAsync();
            var buffer = result.Buffer;
            var isThere = buffer.Length >= PrefixBytes;
            var length = isThere ? LengthOf(buffer.Slice(0, PrefixBytes)) : 0;
            _responses.Reader.AdvanceTo(buffer.Start, isThere ? buffer.Start : buffer.End);
            if (isThere || result.IsCompleted)
            {
                return length;
            }
        }
    }

    /// <summary>Transcodes the next response, of the given length, to JSON as it arrives.</summary>
    public async ValueTask CopyJsonAsync(long length, PipeWriter output)
    {
        var result = await _responses.Reader.ReadAtLeastAsync(PrefixBytes);
        _responses.Reader.AdvanceTo(result.Buffer.GetPosition(PrefixBytes));
        using var json = new ProtoJsonStream(_responses.Reader, output);
        await json.WriteAsync(_method.OutputType, length);
    }

    /// <summary>The next response, or null when there are no more.</summary>
    public async ValueTask<IMessage?> ReceiveAsync()
    {
        try
        {
            return await _frames.ReadAsync() ? ResponseParser.Parse(_method.OutputType, _frames.Payload) : null;
        }
        catch (GrpcStatusException refusal) when (refusal.Status.Code == StatusCode.ResourceExhausted)
        {
            _refusal = refusal.Status;
            Cancel();
            await _responses.Reader.CompleteAsync();
            return null;
        }
    }

    /// <summary>Fails the call's pending or next read. Thread-safe.</summary>
    public void Cancel() => _call.Cancel(GrpcStatus.Canceled);

    private static long LengthOf(in ReadOnlySequence<byte> prefix)
    {
        Span<byte> bytes = stackalloc byte[PrefixBytes];
        prefix.CopyTo(bytes);
        return bytes[0] == 0 ? BinaryPrimitives.ReadUInt32BigEndian(bytes[1..]) : 0;
    }

    /// <summary>Stops reading responses. Any further output is discarded.</summary>
    public ValueTask EndAsync()
    {
        if (_refusal is null)
        {
            _frames.Release();
        }

        _frames.End();
        return _responses.Reader.CompleteAsync();
    }
}
