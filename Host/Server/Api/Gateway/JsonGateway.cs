using ActorEtcd.Dispatch;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Member.Routes;
using ActorEtcd.Host.Server.Api.Grpc;
using ActorEtcd.Host.Server.Net.Budgets;
using ActorEtcd.Host.Server.Net.Http;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Microsoft.Net.Http.Headers;

namespace ActorEtcd.Host.Server.Api.Gateway;

/// <summary>
/// etcd's JSON gateway. Translates a POST to a path in <see cref="GatewayRoutes"/> into a gRPC call, and each response message into
/// JSON. All methods share this descriptor-driven code.
/// </summary>
internal sealed class JsonGateway
{
    internal const string Prefix = "/v3/";
    internal const string JsonType = "application/json";

    private const string BetaPrefix = "/v3beta/";
    private const string Bearer = "Bearer ";
    private const string MetadataPrefix = "Grpc-Metadata-";
    private const string CommonNameIgnored =
        "CommonName of client sending a request against gateway will be ignored and not used as expected";

    private const string TimeoutHeader = "Grpc-Timeout";
    private const string ContentTypeMetadata = MetadataPrefix + "Content-Type";
    private const string GrpcType = "application/grpc";

    /// <summary>What the pipes hold while a large response is transcoded.</summary>
    private const int TranscodingBytes = 4 * LoopbackCall.WholeBytesMax;

    private readonly GrpcMethodTable _methods;
    private readonly GrpcOptions _options;
    private readonly GatewayErrors _errors;
    private readonly ProtoJsonReader _messages;
    private readonly ILogger _logger;

    /// <param name="methods">The server's gRPC methods. The table may be populated later.</param>
    /// <param name="compatVersion">The emulated etcd version, which determines the error format.</param>
    public JsonGateway(GrpcMethodTable methods, GrpcOptions options, string compatVersion, ILoggerFactory loggers)
    {
        _methods = methods;
        _options = options;
        _errors = new GatewayErrors(Version.Parse(compatVersion));
        _messages = new ProtoJsonReader(_errors.IsGatewayV2);
        _logger = loggers.CreateLogger("ActorEtcd.Gateway");
    }

    /// <summary>Returns whether authentication is enabled. Must be thread-safe.</summary>
    public Func<bool> IsAuthEnabled { get; init; } = static () => false;

    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>The user agent of all calls, for a gateway that serves one known client.</summary>
    public string? UserAgent { get; init; }

    /// <summary>Whether all calls are sent as <see cref="CallOutcomes.Probe"/>.</summary>
    public bool IsProbe { get; init; }

    // Allows for base64, which expands data by a third.
    private long BodyBytesMax => _options.MaxReceiveBytes * 2L;

    public void Map(HttpRouter router)
    {
        router.Map(HttpRoutes.Gateway, ServeAsync).Map(HttpRoutes.BetaGateway, ServeAsync);
        SwaggerEndpoint.Map(router, _errors.IsGatewayV2 ? SwaggerErrors.Status : SwaggerErrors.Runtime);
    }

    private ValueTask ServeAsync(HttpCall http)
    {
        // The gateway authenticates by token only, so reject clients that expect their certificate's common name to be used.
        if (http.VerifiedClientName is { Length: > 0 } && IsAuthEnabled())
        {
            _options.Witness?.Refused(http, CommonNameIgnored);
            return http.ErrorAsync(StatusCodes.Status400BadRequest, CommonNameIgnored);
        }

        return WebSocketHandshake.IsRequested(http) ? WebSocketBridge.ServeAsync(http, ServeCallAsync, _logger) : ServeCallAsync(http);
    }

    private ValueTask ServeCallAsync(HttpCall http)
        => ServeAsync(http, http.Path.StartsWith(BetaPrefix, StringComparison.Ordinal) ? http.Path[BetaPrefix.Length..] : http.Path[Prefix.Length..]);

    /// <summary>Serves the method for a <see cref="GatewayRoutes"/> path, regardless of the request's URL prefix.</summary>
    internal async ValueTask ServeAsync(HttpCall http, string path)
    {
        if (!GatewayRoutes.All.TryGetValue(path, out var method))
        {
            await RefuseRouteAsync(http, StatusCodes.Status404NotFound, new GrpcStatus(StatusCode.NotFound, "Not Found"));
            return;
        }

        if (!HttpMethods.IsPost(http.Method))
        {
            var status = new GrpcStatus(StatusCode.Unimplemented, "Method Not Allowed");
            await RefuseRouteAsync(http, StatusCodes.Status405MethodNotAllowed, status);
            return;
        }

        if (method.IsClientStreaming)
        {
            http.AllowIdleRequestBody();
        }

        var requests = new JsonBodyReader(http.RequestBody, method, _messages, BodyBytesMax) { TryHold = http.TryHoldBody };
        Handover<IMessage>? first;
        try
        {
            first = await requests.NextAsync(http.Aborted) is { } message ? new(message) : null;
        }
        catch (ProtoJsonException error)
        {
            _options.Witness?.Refused(http, "invalid JSON", error.Message);
            await DiscardDeclaredBodyAsync(http);
            await FailAsync(http, new GrpcStatus(StatusCode.InvalidArgument, error.Message));
            return;
        }
        catch (GrpcStatusException error)
        {
            _options.Witness?.Refused(http, _options.Witness.PublicTextOf(error.Status), error.Status.Message);
            await UnreadBody.DiscardAsync(http.RequestBody, Time);
            await FailAsync(http, error.Status);
            return;
        }

        // The call charges the request from here on, and nothing else keeps a copy.
        if (!method.IsClientStreaming)
        {
            http.ReleaseBody();
        }

        await CallAsync(http, method, first, requests);
    }

    private async ValueTask CallAsync(
        HttpCall http, MethodDescriptor method, Handover<IMessage>? first, JsonBodyReader requests)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(http.Aborted);
        var call = new LoopbackCall(
            method, MetadataOf(http), http.Connection, http.Account, ended.Token, http.ClientKey);
        using var leaving = ended.Token.Register(call.Cancel);
        var running = call.RunAsync(_methods, _options, _logger);
        var sending = SendAsync(call, method, first, requests, ended.Token);
        try
        {
            if (method.IsServerStreaming)
            {
                await RespondStreamAsync(http, call, running);
            }
            else
            {
                await RespondAsync(http, call, running);
            }
        }
        finally
        {
            await ended.CancelAsync();
            await call.EndAsync();
            await running;
            await sending;
        }
    }

    private static async Task SendAsync(
        LoopbackCall call,
        MethodDescriptor method,
        Handover<IMessage>? first,
        JsonBodyReader requests,
        CancellationToken ended)
    {
        try
        {
            // An empty body means a default message for a unary request, and no messages for a request stream.
            var next = first?.Take()
                ?? (method.IsClientStreaming ? null : method.InputType.Parser.ParseFrom(ByteString.Empty));
            while (next is not null && await call.SendAsync(next))
            {
                next = method.IsClientStreaming ? await requests.NextAsync(ended) : null;
            }
        }
        catch (Exception error) when (error is ProtoJsonException or GrpcStatusException or IOException or OperationCanceledException)
        {
            // Earlier requests are still served. The error cannot be reported once the response stream has started.
        }
        catch (OutOfMemoryException failure)
        {
            // The call would wait for its request, and the client for the response.
            await call.CompleteRequestsAsync(failure);
            return;
        }

        await call.CompleteRequestsAsync();
    }

    private async ValueTask RespondAsync(HttpCall http, LoopbackCall call, Task running)
    {
        // A method that has started its response has already validated the request, so it is safe to send status 200.
        if (await call.NextLengthAsync() is var length and > LoopbackCall.WholeBytesMax)
        {
            await RespondLargeAsync(http, call, length, running);
            return;
        }

        var response = await call.ReceiveAsync();
        await running;
        if (response is null || call.Outcome.Code != StatusCode.OK)
        {
            await FailAsync(http, call.Outcome);
            return;
        }

        http.ResponseHeaders[ContentTypeMetadata] = GrpcType;
        await http.RespondAsync(StatusCodes.Status200OK, JsonType, GatewayJson.Body(response));
    }

    private async ValueTask RespondLargeAsync(HttpCall http, LoopbackCall call, long length, Task running)
    {
        var charge = new BufferCharge(http.Account);
        if (!charge.TrySet(TranscodingBytes) && call.IsRange)
        {
            http.Account?.Refused(ClientResource.BufferedBytes);
            await FailAsync(http, EtcdErrors.TooManyRequests);
            return;
        }

        charge.Set(TranscodingBytes);
        try
        {
            BeginResponse(http);
            await call.CopyJsonAsync(length, http.ResponseBody);
            await running;
        }
        catch (GrpcStatusException cut) when (http.Aborted.IsCancellationRequested)
        {
            throw new OperationCanceledException("the client disconnected during the response", cut);
        }
        finally
        {
            charge.Set(0);
        }
    }

    private async ValueTask RespondStreamAsync(HttpCall http, LoopbackCall call, Task running)
    {
        var hasBegun = false;
        while (await call.ReceiveAsync() is { } response)
        {
            if (!hasBegun)
            {
                hasBegun = true;
                BeginResponse(http);
            }

            // One write is one HTTP chunk, as in etcd. Some clients parse each chunk as a message.
            if ((await http.ResponseBody.WriteAsync(GatewayJson.Line(response))).IsCompleted)
            {
                return;
            }
        }

        await running;
        if (!hasBegun)
        {
            // Headers can be set only before the first line.
            http.SetStatus(_errors.HttpStatusOf(call.Outcome.Code));
            http.ResponseHeaders.ContentType = JsonType;
        }

        if (call.Outcome.Code != StatusCode.OK)
        {
            await http.ResponseBody.WriteAsync(_errors.StreamLine(call.Outcome));
        }
    }

    private static void BeginResponse(HttpCall http)
    {
        http.SetStatus(StatusCodes.Status200OK);
        http.ResponseHeaders.ContentType = JsonType;
        http.ResponseHeaders[ContentTypeMetadata] = GrpcType;
    }

    private ValueTask FailAsync(HttpCall http, GrpcStatus status)
    {
        if (status.Code == StatusCode.Unauthenticated && _errors.IsGatewayV2)
        {
            http.ResponseHeaders.WWWAuthenticate = GrpcMessageText.Encode(status.Message);
        }

        return http.RespondAsync(_errors.HttpStatusOf(status.Code), JsonType, _errors.Body(status));
    }

    private async ValueTask RefuseRouteAsync(HttpCall http, int httpStatus, GrpcStatus status)
    {
        _options.Witness?.Refused(http, status.Message);
        await DiscardDeclaredBodyAsync(http);
        await (_errors.IsGatewayV2 ? FailAsync(http, status) : http.ErrorAsync(httpStatus, status.Message));
    }

    // A body without a declared length may be a stream that stays open, and waiting for its end would only delay the error.
    private ValueTask DiscardDeclaredBodyAsync(HttpCall http) => http.RequestHeaders.ContainsKey(HeaderNames.ContentLength)
        ? UnreadBody.DiscardAsync(http.RequestBody, Time)
        : ValueTask.CompletedTask;

    // As in etcd, the Authorization header becomes both "authorization" and "token" metadata. WebSocket tokens always carry the Bearer
    // prefix, which is stripped for "token".
    private IHeaderDictionary MetadataOf(HttpCall http)
    {
        IHeaderDictionary metadata = new HeaderDictionary();
        metadata.UserAgent = UserAgent;
        if (IsProbe)
        {
            metadata[CallOutcomes.Probe.Key] = CallOutcomes.Probe.Value;
        }

        foreach (var (name, value) in http.RequestHeaders)
        {
            if (name.StartsWith(MetadataPrefix, StringComparison.OrdinalIgnoreCase))
            {
                metadata[name[MetadataPrefix.Length..].ToLowerInvariant()] = value;
            }
            else if (name.Equals(TimeoutHeader, StringComparison.OrdinalIgnoreCase))
            {
                metadata[TimeoutHeader] = value;
            }
        }

        if (http.RequestHeaders.Authorization.ToString() is { Length: > 0 } authorization)
        {
            metadata.Authorization = authorization;
            metadata.TryAdd(
                "token", authorization.StartsWith(Bearer, StringComparison.OrdinalIgnoreCase) ? authorization[Bearer.Length..] : authorization);
        }

        return metadata;
    }
}
