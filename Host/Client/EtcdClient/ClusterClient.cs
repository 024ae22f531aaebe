using System.Diagnostics;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Client.Text;
using ActorEtcd.Host.Protos.Etcdserverpb;
using Google.Protobuf;

namespace ActorEtcd.Host.Client.EtcdClient;

/// <summary>A cluster client with endpoint failover, by the <see cref="RetryRule"/>.</summary>
internal sealed partial class ClusterClient : IAsyncDisposable
{
    // Repeated from the server's error table, which is too slow to build for one command.
    private const string InvalidToken = "etcdserver: invalid auth token";
    private const string AuthRevisionOld = "etcdserver: revision of auth store is old";
    public const string AuthIsOff = "etcdserver: authentication is not enabled";

    private const int AttemptsMax = 100;

    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(25);
    private static readonly TimeSpan ReconnectPause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan TimerResolution = TimeSpan.FromMilliseconds(16);
    private static readonly TimeSpan FailoverStep = TimeSpan.FromSeconds(2);

    // The minimum that grpc-go applies too. Servers disconnect clients that ping more often than every five seconds.
    private static readonly TimeSpan KeepAliveTimeMin = TimeSpan.FromSeconds(10);

    private readonly ClusterClientOptions _options;

    // Never disposed: calls may still wait for it, and its wait handle is not used.
    private readonly SemaphoreSlim _connecting = new(1);
    private volatile bool _isDisposed;
    private GrpcChannel? _channel;
    private int _next;
    private bool _streams;
    private string? _token;
    private string _lastFailure = "no endpoint has responded";

    private ClusterClient(ClusterClientOptions options)
    {
        _options = options;
        _token = options.Token;
        Endpoints = options.Endpoints;
    }

    /// <summary>A new list applies from the next connection attempt.</summary>
    public IReadOnlyList<ClientEndpoint> Endpoints { get; set; }

    /// <summary>The endpoint of the current connection, or of the latest attempt to open one.</summary>
    public ClientEndpoint CurrentEndpoint { get => field ?? NextEndpoint; private set; }

    private ClientEndpoint NextEndpoint
    {
        get
        {
            var endpoints = Endpoints;
            return endpoints[_next % endpoints.Count];
        }
    }

    private TimeSpan? DialTimeout => _options.DialTimeout > TimeSpan.Zero ? _options.DialTimeout : null;

    // Hashing a password may take a server longer than reaching it.
    private TimeSpan? LoginTimeout => DialTimeout + DialTimeout;

    /// <summary>Authenticates when there is a user; connects at the first call otherwise.</summary>
    /// <exception cref="CtlException">The user is refused or no endpoint can be reached.</exception>
    public static Task<ClusterClient> OpenAsync(ClusterClientOptions options)
    {
        if (options.Endpoints.Count == 0)
        {
            throw new CtlException(CtlExit.BadConnection, "etcdclient: no available endpoints");
        }

        var client = new ClusterClient(options);
        return options.User == null ? Task.FromResult(client) : AuthenticatedAsync(client);
    }

    private static async Task<ClusterClient> AuthenticatedAsync(ClusterClient client)
    {
        try
        {
            await client.AuthenticateAsync().ConfigureAwait(false);
            return client;
        }
        catch (ClientRpcException failure)
        {
            await client.DisposeAsync().ConfigureAwait(false);
            throw new CtlException(CtlExit.BadConnection, failure.Message);
        }
    }

    /// <summary>Returns a client for a single endpoint.</summary>
    public Task<ClusterClient> ForAsync(ClientEndpoint endpoint) => OpenAtAsync(_options, endpoint);

    /// <summary>Returns a client for one endpoint of a cluster.</summary>
    public static async Task<ClusterClient> OpenAtAsync(ClusterClientOptions cluster, ClientEndpoint endpoint)
    {
        var options = cluster with { Endpoints = [endpoint] };
        try
        {
            return await OpenAsync(options).ConfigureAwait(false);
        }
        catch (CtlException refusal) when (refusal.Message == EtcdErrors.NotSupportedForLearner.Message)
        {
            // A learner logs nobody in, but accepts a voter's token.
            await using var voter = await OpenAsync(cluster).ConfigureAwait(false);
            return new(options with { Token = voter._token });
        }
    }

    /// <summary>Makes one attempt to connect, for a caller that wants neither retries nor failover.</summary>
    /// <exception cref="GrpcCallException">The attempt failed.</exception>
    public static Task<GrpcChannel> DialOnceAsync(
        ClusterClientOptions options, ClientEndpoint endpoint, CancellationToken cancellationToken)
        => new ClusterClient(options).DialAsync(endpoint, Timeout.InfiniteTimeSpan, cancellationToken);

    /// <summary>Makes a unary call.</summary>
    /// <exception cref="ClientRpcException">The server returns an error, or the deadline passes.</exception>
    public async Task<TResponse> CallAsync<TRequest, TResponse>(
        GrpcMethod<TRequest, TResponse> method, TRequest request, TimeSpan? timeout = null, bool isRead = false)
        where TRequest : IMessage<TRequest>
    {
        CheckSize(request.CalculateSize());
        var deadline = Deadline.After(timeout);
        bool hasNewToken = false;
        for (int attempt = 1; ; attempt++)
        {
            var channel = await ChannelAsync(deadline).ConfigureAwait(false);
            try
            {
                var metadata = Metadata(failsOver: attempt < Endpoints.Count);
                return channel.IsBlocking
                    ? channel.Unary(method, request, deadline.Left, metadata)
                    : await channel.UnaryAsync(method, request, deadline.Left, metadata: metadata).ConfigureAwait(false);
            }
            catch (GrpcCallException failure)
            {
                bool isOver = deadline.IsOver || failure.Code == StatusCode.DeadlineExceeded;
                if (isOver && timeout != null)
                {
                    bool isLost = failure.Code == StatusCode.Unavailable;
                    if (isLost || attempt > 1)
                    {
                        _lastFailure = isLost ? failure.Detail : _lastFailure;
                        Warn(NextEndpoint, attempt);
                    }

                    throw new ClientRpcException(StatusCode.DeadlineExceeded, ClientRpcException.DeadlineText);
                }

                if (LostToAuthChange(failure.Detail) && attempt < AttemptsMax)
                {
                    await AuthenticateAsync().ConfigureAwait(false);
                    continue;
                }

                if (NeedsNewToken(failure.Detail) && !hasNewToken)
                {
                    hasNewToken = true;
                    await AuthenticateAsync().ConfigureAwait(false);
                    continue;
                }

                if (!RetryRule.ShouldRepeat(failure, isRead, attempt < Endpoints.Count) || attempt >= AttemptsMax)
                {
                    throw new ClientRpcException(failure.Code, failure.Detail);
                }

                await ForgetAsync(channel, failure.Detail).ConfigureAwait(false);
                await Task.Delay(attempt < Endpoints.Count ? RetryPause : ReconnectPause).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Opens a streaming call. The caller must reopen it if it breaks.</summary>
    public async Task<DuplexCall<TRequest, TResponse>> StreamAsync<TRequest, TResponse>(
        GrpcMethod<TRequest, TResponse> method, TimeSpan? timeout = null)
    {
        if (_channel is { IsBlocking: true } blocking)
        {
            _channel = null;
            await blocking.DisposeAsync().ConfigureAwait(false);
        }

        _streams = true;
        var channel = await ChannelAsync(Deadline.After(timeout)).ConfigureAwait(false);
        return channel.Duplex(method, timeout, metadata: Metadata());
    }

    /// <summary>Sends one request on a stream and reads the result, at the next endpoint if one refuses.</summary>
    /// <exception cref="ClientRpcException">The server returns an error, or the deadline passes.</exception>
    public async Task<T> ExchangeAsync<TRequest, TResponse, T>(
        GrpcMethod<TRequest, TResponse> method,
        TRequest request,
        Func<DuplexCall<TRequest, TResponse>, Task<T>> read,
        TimeSpan? timeout = null)
    {
        for (int attempt = 1; ; attempt++)
        {
            await using var call = await StreamAsync(method, timeout).ConfigureAwait(false);
            try
            {
                // The server may refuse the stream before the request is written. Only a read tells why.
                await call.WriteAsync(request).AsTask().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                return await read(call).ConfigureAwait(false);
            }
            catch (GrpcCallException failure) when (attempt < Endpoints.Count && _channel is { } channel
                && RetryRule.ShouldRepeat(failure, isIdempotent: false, hasUntriedEndpoint: true))
            {
                await ForgetAsync(channel, failure.Detail).ConfigureAwait(false);
            }
            catch (GrpcCallException failure)
            {
                throw new ClientRpcException(failure.Code, failure.Detail);
            }
        }
    }

    public ValueTask DisposeAsync()
    {
        if (_options.EndsWithProcess)
        {
            // The process is exiting, and closing each connection gracefully would take longer than the call.
            return ValueTask.CompletedTask;
        }

        _isDisposed = true;
        return Interlocked.Exchange(ref _channel, null)?.DisposeAsync() ?? ValueTask.CompletedTask;
    }

    /// <exception cref="ClientRpcException">The request is larger than allowed.</exception>
    private void CheckSize(int size)
    {
        if (_options.RequestBytesMax > 0 && size > _options.RequestBytesMax)
        {
            throw new ClientRpcException(
                StatusCode.ResourceExhausted, $"trying to send message larger than max ({size} vs. {_options.RequestBytesMax})");
        }
    }

    private List<KeyValuePair<string, string>>? Metadata(bool requiresLeader = false, bool failsOver = false)
    {
        if (_token == null && !requiresLeader && !failsOver && !_options.IsProbe)
        {
            return null;
        }

        var metadata = new List<KeyValuePair<string, string>>(2);
        if (_token != null)
        {
            metadata.Add(new("token", _token));
        }

        if (failsOver)
        {
            metadata.Add(CallOutcomes.FailsOver);
        }

        if (_options.IsProbe)
        {
            metadata.Add(CallOutcomes.Probe);
        }

        if (requiresLeader)
        {
            metadata.Add(new("hasleader", "true"));
        }

        return metadata;
    }

    private AuthenticateRequest LoginRequest()
        => new() { Name = _options.User, Password = _options.PasswordFile?.ReadText() ?? _options.Password };

    private async Task AuthenticateAsync()
    {
        if (_options.User == null)
        {
            return;
        }

        var deadline = Deadline.After(DialTimeout);
        var request = LoginRequest();
        for (int attempt = 1; ; attempt++)
        {
            var channel = await ChannelAsync(deadline).ConfigureAwait(false);
            try
            {
                KeyValuePair<string, string>[]? metadata = attempt < Endpoints.Count ? [CallOutcomes.FailsOver] : null;
                var response = channel.IsBlocking
                    ? channel.Unary(AdminMethods.Authenticate, request, LoginTimeout, metadata)
                    : await channel.UnaryAsync(AdminMethods.Authenticate, request, LoginTimeout, metadata: metadata)
                        .ConfigureAwait(false);
                _token = response.Token;
                return;
            }
            catch (GrpcCallException failure) when (failure.Detail == AuthIsOff)
            {
                _token = null;
                return;
            }
            catch (GrpcCallException failure)
                when (RetryRule.ShouldRepeat(failure, isIdempotent: true, attempt < Endpoints.Count)
                    && !deadline.IsOver)
            {
                await ForgetAsync(channel, failure.Detail).ConfigureAwait(false);
                await Task.Delay(RetryPause).ConfigureAwait(false);
            }
            catch (GrpcCallException failure)
            {
                throw failure.Code == StatusCode.DeadlineExceeded
                    ? new ClientRpcException(failure.Code, ClientRpcException.DeadlineText)
                    : new ClientRpcException(failure.Code, failure.Detail);
            }
        }
    }

    /// <summary>Returns the open connection, or connects to the next endpoint that responds before the deadline.</summary>
    private async Task<GrpcChannel> ChannelAsync(Deadline deadline, CancellationToken cancellationToken = default)
    {
        if (_channel is { IsOpen: true } open)
        {
            if (open.TakesCalls)
            {
                return open;
            }

            await ForgetAsync(open, "the server is closing the connection").ConfigureAwait(false);
        }

        if (_options.IsBlocking && !_streams)
        {
            return _channel = await ConnectAsync(deadline, cancellationToken).ConfigureAwait(false);
        }

        await _connecting.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            if (_channel is { IsOpen: true } ready)
            {
                return ready;
            }

            var connected = await ConnectAsync(deadline, cancellationToken).ConfigureAwait(false);
            Interlocked.Exchange(ref _channel, connected);
            if (_isDisposed)
            {
                await connected.DisposeAsync().ConfigureAwait(false);
            }

            return connected;
        }
        finally
        {
            _connecting.Release();
        }
    }

    private async Task<GrpcChannel> ConnectAsync(Deadline deadline, CancellationToken cancellationToken)
    {
        var until = deadline;
        for (int attempt = 0; ; attempt++)
        {
            // A call without a deadline gives each endpoint the dial timeout once.
            until = !deadline.IsSet && attempt < Endpoints.Count ? Deadline.After(DialTimeout) : until;
            var endpoint = CurrentEndpoint = NextEndpoint;

            // Without a dial timeout, a silent endpoint must still not hide the others: each round allows more time.
            var limit = DialTimeout ?? (Endpoints.Count > 1 ? FailoverStep * (1 + (attempt / Endpoints.Count)) : until.Left);
            var timeout = (until.Left < limit ? until.Left : limit) ?? Timeout.InfiniteTimeSpan;
            try
            {
                var channel = await DialAsync(endpoint, timeout, cancellationToken).ConfigureAwait(false);
                if (endpoint.ClusterId != null)
                {
                    await CheckClusterAsync(channel, endpoint, cancellationToken).ConfigureAwait(false);
                }

                return channel;
            }
            catch (GrpcCallException failure)
            {
                // An attempt that was cut off by the deadline has no cause, so keep the previous attempt's.
                // A first attempt with hardly any time follows a connection that the server has closed.
                bool isCutOff = until.Left < TimerResolution;
                bool hasEarlierCause = attempt > 0 || timeout < ReconnectPause;
                _lastFailure = isCutOff && hasEarlierCause ? _lastFailure : failure.Detail;
                _next++;
            }
            catch (OperationCanceledException)
            {
                // The next call must not wait for the same silent endpoint.
                _next++;
                throw;
            }

            // The cluster may return with other data, and a watch has no deadline that would reveal a stale token.
            bool isOutage = attempt + 1 >= Endpoints.Count;
            if (isOutage && MayBeStale(_token))
            {
                _needsToken = true;
            }

            if (until.IsOver && (deadline.IsSet || isOutage))
            {
                Warn(endpoint, attempt);
                throw new ClientRpcException(StatusCode.DeadlineExceeded, ClientRpcException.DeadlineText) { Cause = _lastFailure };
            }

            if ((attempt + 1) % Endpoints.Count == 0)
            {
                await Task.Delay(until.Left < ReconnectPause ? until.Left!.Value : ReconnectPause, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    private Task<GrpcChannel> DialAsync(ClientEndpoint endpoint, TimeSpan timeout, CancellationToken cancellationToken)
    {
        bool blocks = _options.IsBlocking && !_streams;
        bool isSecure = endpoint.IsSecure ?? _options.Tls is { IsDefault: true };
        var tls = isSecure ? _options.Tls ?? ClientTls.Load("", "", "", "", skipsVerification: false, isDefault: true) : null;
        var options = new GrpcChannelOptions
        {
            ConnectTimeout = timeout,
            IsBlocking = blocks,
            ResponseBytesMax = _options.ResponseBytesMax,
            Tls = tls?.OptionsFor(endpoint.Host),
            KeepAliveTime = _options.KeepAliveTime <= TimeSpan.Zero ? Timeout.InfiniteTimeSpan
                : _options.KeepAliveTime > KeepAliveTimeMin ? _options.KeepAliveTime : KeepAliveTimeMin,
            KeepAliveTimeout = _options.KeepAliveTimeout,
            OnClosed = _options.OnConnectionClosed,
        };
        return blocks
            ? Task.FromResult(GrpcChannel.Connect(endpoint.Address, endpoint.Authority, options))
            : GrpcChannel.ConnectAsync(endpoint.Address, endpoint.Authority, options, cancellationToken);
    }

    private async Task ForgetAsync(GrpcChannel channel, string why)
    {
        _lastFailure = why;
        if (ReferenceEquals(Interlocked.CompareExchange(ref _channel, null, channel), channel))
        {
            _next++;

            // Concurrent calls on a draining connection still get their responses.
            if (channel.IsBlocking)
            {
                await channel.DisposeAsync().ConfigureAwait(false);
            }
            else if (!channel.IsDraining)
            {
                _ = CloseAfterWritesAsync(channel);
            }
        }
    }

    // The line that etcd's client library logs: people look for the cause there.
    private void Warn(ClientEndpoint endpoint, int attempt)
    {
        // A long-running command warns once per outage.
        if (_isUnreachable)
        {
            return;
        }

        _options.Warn(
            $"{{\"level\":\"warn\",\"logger\":\"etcd-client\",\"msg\":\"retrying of unary invoker failed\",\"target\":{GoText.Quote(endpoint.Text)},\"attempt\":{attempt},\"error\":{GoText.Quote(_lastFailure)}}}");
    }

    private readonly record struct Deadline(long At)
    {
        public bool IsSet => At != 0;

        public bool IsOver => IsSet && Stopwatch.GetTimestamp() >= At;

        public TimeSpan? Left => IsSet
            ? TimeSpan.FromTicks(Math.Max(TimeSpan.TicksPerMillisecond, Stopwatch.GetElapsedTime(Stopwatch.GetTimestamp(), At).Ticks))
            : null;

        public static Deadline After(TimeSpan? timeout)
            => timeout is { } span ? new(Stopwatch.GetTimestamp() + (long)(span.TotalSeconds * Stopwatch.Frequency)) : default;
    }
}
