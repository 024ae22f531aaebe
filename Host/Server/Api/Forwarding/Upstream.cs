using System.Collections.Immutable;
using System.Numerics;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;

namespace ActorEtcd.Host.Server.Api.Forwarding;

/// <summary>
/// The cluster behind the proxy: one connection per endpoint, used round-robin, skipping unreachable ones.
/// Calls fail over by the <see cref="RetryRule"/>.
/// </summary>
internal sealed class Upstream : IAsyncDisposable
{
    /// <summary>A read with this refusal is repeated. A write has taken effect.</summary>
    public const string NoMemory = "the gRPC proxy has no memory left for the response; give it more";

    /// <summary>
    /// What a call can receive unasked, and a stream in one round trip. A larger message waits at the member for its
    /// memory. Buffers grow in powers of two.
    /// </summary>
    public static readonly int StreamWindowBytes =
        1 << int.Clamp(BitOperations.Log2((ulong)HeapLimit.Bytes / 3072), min: 16, max: 20);

    private static readonly TimeSpan ReachWithin = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(25);
    private static readonly TimeSpan MemoryPause = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan SuspectFor = TimeSpan.FromSeconds(3);

    private readonly UpstreamOptions _options;
    private readonly ResponseMemory _memory;
    private ImmutableArray<UpstreamEndpoint> _endpoints;
    private uint _turn;

    public Upstream(UpstreamOptions options, ResponseMemory? memory = null)
    {
        _options = options;
        _memory = memory ?? ResponseMemory.Unbounded;
        _endpoints = [.. options.Endpoints.Select(EndpointOf)];
        Wake();
    }

    public IReadOnlyList<ClientEndpoint> Endpoints => [.. _endpoints.Select(static endpoint => endpoint.Endpoint)];

    /// <summary>Replaces the endpoints. Calls in progress on removed ones run to completion.</summary>
    public void Replace(IReadOnlyList<ClientEndpoint> endpoints)
    {
        var known = _endpoints;
        _endpoints =
        [
            .. endpoints.Select(endpoint => known.FirstOrDefault(one => one.Endpoint.Text == endpoint.Text) ?? EndpointOf(endpoint)),
        ];
        Wake();
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var endpoint in _endpoints)
        {
            await endpoint.DisposeAsync();
        }
    }

    /// <summary>Returns the next usable connection in round-robin order, or the first that can be established.</summary>
    /// <exception cref="GrpcStatusException">No endpoint can be reached before the deadline.</exception>
    public ValueTask<GrpcChannel> PickAsync(CallContext context)
        => TryPick() is { Ready: { } ready } ? new ValueTask<GrpcChannel>(ready) : WaitForAnyAsync(context);

    /// <summary>Forwards an encoded unary call.</summary>
    /// <param name="mayRepeat">Whether the request is idempotent.</param>
    /// <exception cref="GrpcStatusException">The cluster returns an error or is unavailable.</exception>
    public async Task<byte[]> UnaryAsync(
        GrpcMethod<ReadOnlyMemory<byte>, byte[]> method, ReadOnlyMemory<byte> request, CallContext context, bool mayRepeat)
    {
        CheckSize(request.Length);
        var giveUpAt = Environment.TickCount64 + (long)(context.Remaining ?? ReachWithin).TotalMilliseconds;
        for (var attempt = 1; ; attempt++)
        {
            var endpoint = TryPick();
            var channel = endpoint?.Ready ?? await WaitForAnyAsync(context);
            try
            {
                var metadata = attempt < _endpoints.Length
                    ? [.. context.Metadata ?? [], CallOutcomes.FailsOver]
                    : context.Metadata;
                return await channel.UnaryAsync(method, request, context.Remaining, context.Cancellation, metadata);
            }
            catch (GrpcCallException failure)
                when (mayRepeat && failure.Detail == NoMemory && Environment.TickCount64 < giveUpAt)
            {
                // The member has begun the response, so each attempt costs it a read.
                await Task.Delay(MemoryPause, context.Cancellation);
            }
            catch (GrpcCallException failure)
            {
                if (failure.Detail == EtcdErrors.NoLeader.Message || failure.Code == StatusCode.DeadlineExceeded)
                {
                    endpoint?.Suspect(SuspectFor);
                }

                var isLoading = !_options.WaitsForStandby && failure.Detail == EtcdErrors.StandbyLoading.Message;
                if (isLoading || !RetryRule.ShouldRepeat(failure, mayRepeat, attempt < _endpoints.Length)
                    || Environment.TickCount64 >= giveUpAt)
                {
                    throw StatusOf(failure).ToException();
                }
            }

            await Task.Delay(RetryPause, context.Cancellation);
        }
    }

    /// <exception cref="GrpcStatusException">The message is larger than the proxy sends.</exception>
    public void CheckSize(int bytes)
    {
        if (bytes > _options.SendBytesMax)
        {
            throw new GrpcStatusException(
                StatusCode.ResourceExhausted, $"trying to send message larger than max ({bytes} vs. {_options.SendBytesMax})");
        }
    }

    public static GrpcStatus StatusOf(GrpcCallException failure)
        => new(Enum.IsDefined(failure.Code) ? failure.Code : StatusCode.Unknown, failure.Detail);

    private UpstreamEndpoint EndpointOf(ClientEndpoint endpoint)
    {
        var isSecure = endpoint.IsSecure ?? _options.Tls is not null;
        var channel = new GrpcChannelOptions
        {
            ConnectTimeout = ReachWithin,
            StreamWindowBytes = StreamWindowBytes,
            ResponseBytesMax = _options.ReceiveBytesMax,
            Memory = _memory,
            KeepAliveTime = _options.DialKeepAliveTime > TimeSpan.Zero ? _options.DialKeepAliveTime : Timeout.InfiniteTimeSpan,
            KeepAliveTimeout = _options.DialKeepAliveTimeout,
            KeepAliveWithoutCalls = _options.PermitWithoutStream,

            // Closing a connection after one refusal would break the calls of all other clients.
            Metadata = [CallOutcomes.StaysConnected],
        };
        return new UpstreamEndpoint(
            endpoint, channel, isSecure ? _options.Tls ?? ClientTls.Load("", "", "", "", skipsVerification: false, isDefault: true) : null);
    }

    private void Wake()
    {
        foreach (var endpoint in _endpoints)
        {
            endpoint.Wake();
        }
    }

    private UpstreamEndpoint? TryPick()
    {
        var endpoints = _endpoints;
        var first = Interlocked.Increment(ref _turn);
        UpstreamEndpoint? suspect = null;
        for (uint i = 0; i < endpoints.Length; i++)
        {
            var endpoint = endpoints[(int)((first + i) % (uint)endpoints.Length)];
            if (endpoint.Ready is null)
            {
                endpoint.Wake();
            }
            else if (endpoint.IsSuspect)
            {
                suspect ??= endpoint;
            }
            else
            {
                return endpoint;
            }
        }

        return suspect;
    }

    private async ValueTask<GrpcChannel> WaitForAnyAsync(CallContext context)
    {
        var left = context.Remaining is { } remaining && remaining < ReachWithin ? remaining : ReachWithin;
        var giveUpAt = Environment.TickCount64 + (long)left.TotalMilliseconds;
        while (true)
        {
            var attempts = _endpoints.Select(static endpoint => endpoint.ConnectAsync()).ToList();
            GrpcCallException? last = null;
            while (attempts.Count > 0)
            {
                var first = await Task.WhenAny(attempts).WaitAsync(context.Cancellation);
                attempts.Remove(first);
                try
                {
                    return await first;
                }
                catch (GrpcCallException failure)
                {
                    last = failure;
                }
            }

            if (Environment.TickCount64 >= giveUpAt)
            {
                throw context.IsOver
                    ? GrpcStatus.DeadlineExceeded.ToException()
                    : new GrpcStatusException(StatusCode.Unavailable, last?.Detail ?? "no endpoint is available");
            }

            await Task.Delay(RetryPause, context.Cancellation);
        }
    }
}
