using System.Collections.Immutable;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using ActorEtcd.Concurrency;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Client.Retry;
using ActorEtcd.Host.Logging;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Protos.Mvccpb;
using ActorEtcd.Host.Server.Api.Forwarding;
using Google.Protobuf;

namespace ActorEtcd.Host.Tools.GrpcProxy;

/// <summary>
/// Registers this proxy under the resolver prefix with a kept-alive lease, and watches the other proxies' registrations. The key format
/// is that of etcd's naming package.
/// </summary>
internal sealed class ProxyRegistration : IAsyncDisposable
{
    private const string Caller = "grpc-proxy";

    private static readonly Backoff Retry = Backoff.Constant(TimeSpan.FromSeconds(1));
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(5);
    private static readonly ProxyRegistrationJson Json = new(new JsonSerializerOptions { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping });

    private readonly GrpcProxyOptions _options;
    private readonly Upstream _upstream;
    private readonly KeyNamespace _space;
    private readonly LogWriter _log;
    private readonly TimeProvider _time;
    private readonly UpstreamLease _lease;
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _registering;
    private readonly Task _watching;
    private ImmutableSortedDictionary<string, (string Name, string Address)> _known =
        ImmutableSortedDictionary.Create<string, (string, string)>(StringComparer.Ordinal);

    public ProxyRegistration(GrpcProxyOptions options, Upstream upstream, KeyNamespace space, LogWriter log, TimeProvider time)
    {
        _options = options;
        _upstream = upstream;
        _space = space;
        _log = log;
        _time = time;
        _lease = new UpstreamLease(upstream);
        _registering = RetryAsync("register", RegisterAsync);
        _watching = RetryAsync("watch", WatchAsync);
    }

    /// <summary>The name and address of each known registered proxy.</summary>
    public IReadOnlyList<(string Name, string Address)> Known => [.. _known.Values];

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_registering, _watching);
        _stop.Dispose();
    }

    private async Task RetryAsync(string what, Func<Task> run)
    {
        while (!_stop.IsCancellationRequested)
        {
            try
            {
                await run();
            }
            catch (Exception failure) when (failure is GrpcStatusException or GrpcCallException or JsonException)
            {
                _log.Write(LogSeverity.Warn, Caller, $"failed to {what} proxies; retrying", ("prefix", _options.ResolverPrefix), ("error", failure.Message));
            }
            catch (OperationCanceledException) when (_stop.IsCancellationRequested)
            {
                return;
            }

            await Retry.WaitUnlessStoppedAsync(_time, _stop.Token);
        }
    }

    /// <summary>Writes the registration key and keeps its lease alive; returns when the lease expires.</summary>
    private async Task RegisterAsync()
    {
        await using var session = await Session.OpenAsync(
            _lease, TimeSpan.FromSeconds(_options.ResolverTtlSeconds), new SessionOptions(_time), _stop.Token);
        var update = new Update(0, _options.AdvertiseClientUrl, JsonSerializer.Serialize(new Meta(Environment.MachineName), Json.Meta));
        await CallAsync(EtcdMethods.Put, new PutRequest
        {
            Key = _space.In(ByteString.CopyFromUtf8($"{_options.ResolverPrefix}/{_options.AdvertiseClientUrl}")),
            Value = ByteString.CopyFromUtf8(JsonSerializer.Serialize(update, Json.Update)),
            Lease = session.Lease.Value,
        });
        _log.Write(
            LogSeverity.Info, Caller, "registered session with lease", ("addr", _options.AdvertiseClientUrl), ("lease-ttl", _options.ResolverTtlSeconds));
        await session.WhenEndedAsync().WaitAsync(_stop.Token);
        _log.Write(LogSeverity.Warn, Caller, "session expired; possible network partition or server restart");
    }

    private async Task WatchAsync()
    {
        var prefix = _space.In(ByteString.CopyFromUtf8(_options.ResolverPrefix));
        var end = KeyRange.PrefixEnd(prefix);
        var list = await CallAsync(EtcdMethods.Range, new RangeRequest { Key = prefix, RangeEnd = end });
        var known = _known.Clear();
        foreach (var pair in list.Kvs)
        {
            known = Take(known, pair, isDelete: false);
        }

        _known = known;
        var channel = await _upstream.PickAsync(CallContext.Own(RequestTimeout, _stop.Token));
        using var session = new WatchSession();
        await session.AddAsync(new() { Key = prefix, RangeEnd = end, StartRevision = list.Header.Revision + 1 }, response =>
        {
            foreach (var watchEvent in response.Events)
            {
                _known = Take(_known, watchEvent.Kv, watchEvent.Type == Event.Types.EventType.Delete);
            }

            return Task.CompletedTask;
        });
        await session.RunOnAsync(channel, _stop.Token);
        _stop.Token.ThrowIfCancellationRequested();
    }

    // Values that are not proxy registrations are ignored.
    private static ImmutableSortedDictionary<string, (string Name, string Address)> Take(
        ImmutableSortedDictionary<string, (string Name, string Address)> known, KeyValue pair, bool isDelete)
    {
        var key = pair.Key.ToStringUtf8();
        if (isDelete)
        {
            return known.Remove(key);
        }

        try
        {
            var update = JsonSerializer.Deserialize(pair.Value.Span, Json.Update);
            var name = update?.Metadata is { Length: > 0 } meta ? JsonSerializer.Deserialize(meta, Json.Meta)?.name : null;
            return update?.Addr is { } address ? known.SetItem(key, (name ?? string.Empty, address)) : known;
        }
        catch (JsonException)
        {
            return known;
        }
    }

    private async Task<TResponse> CallAsync<TRequest, TResponse>(GrpcMethod<TRequest, TResponse> method, TRequest request)
    {
        var context = CallContext.Own(RequestTimeout, _stop.Token);
        var channel = await _upstream.PickAsync(context);
        return await channel.UnaryAsync(method, request, context.Remaining, context.Cancellation);
    }

    internal sealed record Update(int Op, string? Addr, string? Metadata);

#pragma warning disable IDE1006, SA1300 // The name must match the JSON field.
    internal sealed record Meta(string? name);
#pragma warning restore IDE1006, SA1300
}

[JsonSerializable(typeof(ProxyRegistration.Update))]
[JsonSerializable(typeof(ProxyRegistration.Meta))]
internal sealed partial class ProxyRegistrationJson : JsonSerializerContext;
