namespace ActorEtcd.Host.Client.GrpcClient;

/// <summary>Reads a response message; the bytes are valid during the call only.</summary>
internal delegate TResponse GrpcResponseParser<out TResponse>(ReadOnlySpan<byte> bytes);

/// <summary>Fills <paramref name="target"/>, which has exactly the size announced for the request.</summary>
internal delegate void GrpcRequestWriter<in TRequest>(TRequest request, Span<byte> target);

/// <summary>One RPC with the way its messages are encoded.</summary>
internal sealed class GrpcMethod<TRequest, TResponse> : GrpcMethod
{
    public GrpcMethod(
        string path,
        Func<TRequest, int> size,
        GrpcRequestWriter<TRequest> write,
        GrpcResponseParser<TResponse> parse)
        : base(path)
    {
        Size = size;
        Write = write;
        Parse = parse;
    }

    internal Func<TRequest, int> Size { get; }

    internal GrpcRequestWriter<TRequest> Write { get; }

    internal GrpcResponseParser<TResponse> Parse { get; }

    /// <summary>If set, a large response gets an array of its own, which this takes as it is.</summary>
    internal Func<byte[], TResponse>? Adopt { get; init; }
}
