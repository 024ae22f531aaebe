using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Client.Tls;
using Grpc.Core;
using GrpcChannel = Grpc.Net.Client.GrpcChannel;
using GrpcChannelOptions = Grpc.Net.Client.GrpcChannelOptions;
using HostStatus = ActorEtcd.Host.Client.Grpc.StatusCode;

namespace ActorEtcd.Specs.Host.Support;

/// <summary>
/// A single connection using Grpc.Net.Client, which shares no code with our client. It never reconnects, so a spec that stops a server
/// sees the outcome of its calls.
/// </summary>
internal sealed class EtcdChannel : IAsyncDisposable
{
    private static readonly TimeSpan ConnectWithin = TimeSpan.FromSeconds(5);

    private readonly Socket _socket;
    private readonly GrpcChannel _channel;
    private readonly CallInvoker _calls;
    private bool _isTool;

    private EtcdChannel(Socket socket, Stream connection, string authority)
    {
        _socket = socket;
        int uses = 0;
        var handler = new SocketsHttpHandler
        {
            // TLS, if any, is below the stream.
            ConnectCallback = (_, _) => Interlocked.Increment(ref uses) == 1
                ? ValueTask.FromResult(connection)
                : throw new IOException("the connection has ended"),
            PooledConnectionIdleTimeout = Timeout.InfiniteTimeSpan,
            UseProxy = false,
        };
        _channel = GrpcChannel.ForAddress($"http://{authority}", new GrpcChannelOptions
        {
            HttpHandler = new AgentHandler(this, handler),
            DisposeHttpClient = true,
            MaxReceiveMessageSize = null,
        });
        _calls = _channel.CreateCallInvoker();
    }

    /// <summary>Sent with calls that have no metadata of their own.</summary>
    public IReadOnlyList<KeyValuePair<string, string>> DefaultMetadata { get; set; } = [];

    public bool IsOpen => _socket.Connected;

    /// <exception cref="GrpcCallException">Unavailable: no member responds in time.</exception>
    public static async Task<EtcdChannel> ConnectAsync(
        string host,
        int port,
        TimeSpan? within = null,
        SslClientAuthenticationOptions? tls = null,
        CancellationToken cancellationToken = default)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(within ?? ConnectWithin);
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(host, port, timeout.Token);
            var clear = new NetworkStream(socket, ownsSocket: true);
            Stream connection = tls == null ? clear : await ClientHandshake.MakeAsync(clear, tls, timeout.Token);
            return new EtcdChannel(socket, connection, $"{host}:{port}");
        }
        catch (Exception failure) when (failure is SocketException or OperationCanceledException or AuthenticationException or IOException)
        {
            socket.Dispose();
            cancellationToken.ThrowIfCancellationRequested();
            throw new GrpcCallException(HostStatus.Unavailable, $"cannot connect to {host}:{port}: {failure.Message}", failure);
        }
    }

    /// <summary>Makes a sick member refuse calls as it does our etcdctl's, instead of acting like etcd.</summary>
    public EtcdChannel AsTool()
    {
        _isTool = true;
        return this;
    }

    public async Task<TResponse> UnaryAsync<TRequest, TResponse>(
        GrpcMethod<TRequest, TResponse> method,
        TRequest request,
        TimeSpan? deadline = null,
        CancellationToken cancellationToken = default,
        IReadOnlyList<KeyValuePair<string, string>>? metadata = null)
    {
        using AsyncUnaryCall<Message<TResponse>> call = _calls.AsyncUnaryCall(
            WireMethod.Of(method, MethodType.Unary), null, OptionsOf(deadline, cancellationToken, metadata), new Message<TRequest>(request));
        try
        {
            return (await call).Value;
        }
        catch (RpcException failure)
        {
            cancellationToken.ThrowIfCancellationRequested();
            throw AsCallException(failure);
        }
    }

    /// <summary>One request, many responses.</summary>
    public EtcdStream<TRequest, TResponse> ServerStreaming<TRequest, TResponse>(
        GrpcMethod<TRequest, TResponse> method, TRequest request, IReadOnlyList<KeyValuePair<string, string>>? metadata = null)
    {
        AsyncServerStreamingCall<Message<TResponse>> call = _calls.AsyncServerStreamingCall(
            WireMethod.Of(method, MethodType.ServerStreaming), null, OptionsOf(null, default, metadata), new Message<TRequest>(request));
        return new EtcdStream<TRequest, TResponse>(null, call.ResponseStream, call);
    }

    /// <summary>Many requests, many responses.</summary>
    public EtcdStream<TRequest, TResponse> Duplex<TRequest, TResponse>(
        GrpcMethod<TRequest, TResponse> method, TimeSpan? deadline = null, IReadOnlyList<KeyValuePair<string, string>>? metadata = null)
    {
        AsyncDuplexStreamingCall<Message<TRequest>, Message<TResponse>> call = _calls.AsyncDuplexStreamingCall(
            WireMethod.Of(method, MethodType.DuplexStreaming), null, OptionsOf(deadline, default, metadata));
        return new EtcdStream<TRequest, TResponse>(call.RequestStream, call.ResponseStream, call);
    }

    public ValueTask DisposeAsync()
    {
        _channel.Dispose();
        _socket.Dispose();
        return ValueTask.CompletedTask;
    }

    internal static GrpcCallException AsCallException(RpcException failure)
        => new((HostStatus)(int)failure.StatusCode, failure.Status.Detail, failure);

    private CallOptions OptionsOf(
        TimeSpan? deadline, CancellationToken cancellationToken, IReadOnlyList<KeyValuePair<string, string>>? metadata)
    {
        var headers = new Metadata();
        foreach ((string name, string value) in metadata ?? DefaultMetadata)
        {
            headers.Add(name, value);
        }

        return new CallOptions(headers, DateTime.UtcNow + deadline, cancellationToken);
    }

    private sealed class AgentHandler(EtcdChannel channel, HttpMessageHandler inner) : DelegatingHandler(inner)
    {
        protected override Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request, CancellationToken cancellationToken)
        {
            if (channel._isTool)
            {
                request.Headers.Remove("User-Agent");
                request.Headers.Add("User-Agent", "actor-etcd");
            }

            return base.SendAsync(request, cancellationToken);
        }
    }
}
