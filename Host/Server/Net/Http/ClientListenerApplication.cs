using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Server.Api.Grpc;
using ActorEtcd.Host.Server.Config;
using ActorEtcd.Host.Server.Net.Budgets;
using ActorEtcd.Host.Server.Net.Http2;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;

namespace ActorEtcd.Host.Server.Net.Http;

/// <summary>Routes client requests: to gRPC by content type over HTTP/2, and otherwise by path.</summary>
internal sealed class ClientListenerApplication(
    GrpcMethodTable methods, GrpcOptions options, HttpAccess access, HttpRouter router, ListenerDrain drain, ILogger logger)
    : IHttpApplication<IFeatureCollection>, IRequestHandler
{
    private readonly WebPageGuard _pages = new(access);

    public Task ServeAsync(ServerStream request)
    {
        if (!request.IsGrpc && methods.Find(request.Path) is null)
        {
            return ServeHttpAsync(new HttpCall(request));
        }

        var call = (GrpcCall)(request.Context ??= new GrpcCall(request));
        return request.IsGrpc ? call.RunAsync(methods, options, logger) : RefuseContentType(call);
    }

    public IFeatureCollection CreateContext(IFeatureCollection contextFeatures) => contextFeatures;

    /// <summary>Handles an HTTP/1.1 request from Kestrel.</summary>
    public async Task ProcessRequestAsync(IFeatureCollection context)
    {
        var call = new HttpCall(context);
        if (drain.Started.IsCancellationRequested)
        {
            call.ResponseHeaders.Connection = "close";
        }

        ClientAccount account = context.GetRequiredFeature<ClientAccount>();
        context.GetRequiredFeature<MeteredTransport>().BeginRequest(context);
        bool isAdmitted = account.TryAdmit(ClientResource.Streams, 1);
        try
        {
            await (isAdmitted ? ServeHttpAsync(call) : RefuseOverBudgetAsync(call).AsTask());
        }
        finally
        {
            account.Add(ClientResource.Streams, isAdmitted ? -1 : 0);
        }
    }

    public void DisposeContext(IFeatureCollection context, Exception? exception)
        => context.GetRequiredFeature<MeteredTransport>().EndRequest(context);

    private static ValueTask RefuseOverBudgetAsync(HttpCall call)
        => call.ErrorAsync(StatusCodes.Status429TooManyRequests, EtcdErrors.TooManyRequests.Message);

    private static Task RefuseContentType(GrpcCall call)
    {
        string text = $"invalid gRPC request content-type \"{call.RequestHeaders.ContentType}\"";
        call.Refuse(StatusCodes.Status415UnsupportedMediaType, new GrpcStatus(StatusCode.InvalidArgument, text));
        return Task.CompletedTask;
    }

    private void AllowOrigin(HttpCall call)
    {
        if (_pages.AllowedOrigin(call.RequestHeaders) is { } origin)
        {
            IHeaderDictionary headers = call.ResponseHeaders;
            headers.AccessControlAllowMethods = "POST, GET, OPTIONS, PUT, DELETE";
            headers.AccessControlAllowOrigin = origin;
            headers.AccessControlAllowHeaders = "accept, content-type, authorization";
        }
    }

    private async Task ServeHttpAsync(HttpCall call)
    {
        try
        {
            // Responses carry users' text, so no browser may guess that one is a page or a script.
            call.ResponseHeaders.XContentTypeOptions = "nosniff";
            if (_pages.RefusalOf(call.RequestHeaders, isTls: call.Scheme == "https") is var (status, text))
            {
                await call.ErrorAsync(status, text);
                return;
            }

            AllowOrigin(call);
            if (HttpMethods.IsOptions(call.Method))
            {
                return;
            }

            await router.RouteAsync(call);
        }
        catch (OverBudgetException)
        {
            await RefuseOverBudgetAsync(call);
        }
        catch (OperationCanceledException error) when (call.HasStarted)
        {
            logger.LogDebug(error, "the response stream of {Path} was cancelled", call.Path);
        }
        catch (Exception error) when (error is OperationCanceledException or IOException)
        {
            logger.LogDebug(error, "client disconnected during {Path}", call.Path);
            await call.FailAsync((error as BadHttpRequestException)?.StatusCode ?? StatusCodes.Status503ServiceUnavailable);
        }
        catch (Exception error)
        {
            logger.LogError(error, "failed to serve {Path}", call.Path);
            await call.FailAsync(StatusCodes.Status500InternalServerError);
        }
        finally
        {
            call.ReleaseBody();
        }
    }
}
