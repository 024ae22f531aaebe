using System.Diagnostics;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Client.Tls;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Server.Diagnosis;
using static ActorEtcd.Host.Tools.Diagnose.EndpointReport;

namespace ActorEtcd.Host.Tools.Diagnose;

/// <summary>
/// Asks one endpoint, and keeps whatever arrives before the deadline. It repeats no failed request, since a failure is
/// a result. Metrics need no login, which would need a quorum.
/// </summary>
internal sealed class EndpointProbe
{
    /// <summary>Between two looks. Their difference shows lag and slow links, whatever the load.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(1100);

    /// <summary>A second look that the deadline ends sooner is no sign of a fault.</summary>
    private static readonly TimeSpan PatienceMin = TimeSpan.FromMilliseconds(800);

    private readonly TaskCompletionSource _sampled = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _listed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ClusterClientOptions _options;
    private readonly CancellationToken _deadline;
    private readonly Task<GrpcChannel> _channel;

    public EndpointProbe(ClientEndpoint endpoint, ClusterClientOptions options, CancellationToken deadline)
    {
        (Report, _options, _deadline) = (new(endpoint), options, deadline);
        _channel = ClusterClient.DialOnceAsync(options, endpoint, deadline);
    }

    public EndpointReport Report { get; }

    /// <summary>Completes when the first request for the metrics has succeeded or failed.</summary>
    public Task Sampled => _sampled.Task;

    /// <summary>Completes when the request for the member list has succeeded or failed.</summary>
    public Task Listed => _listed.Task;

    private ClientEndpoint Endpoint => Report.Endpoint;

    /// <returns>Null if auth is off, or the login fails.</returns>
    public async Task<string?> LogInAsync()
    {
        string? token = null;
        var request = new AuthenticateRequest { Name = _options.User, Password = _options.Password };
        var error = await FailureOfAsync(
            async () => token = (await CallAsync(AdminMethods.Authenticate, request, null)).Token);
        Report.LoginError = error == ClusterClient.AuthIsOff ? null : error;
        return token;
    }

    /// <param name="token">Completes with null if there is none.</param>
    public async Task RunAsync(Task<string?> token)
    {
        using var handler = MemberHttp.HandlerOf(_options.Tls, Endpoint.Address);
        using var http = new HttpClient(handler)
        {
            Timeout = Timeout.InfiniteTimeSpan,
            MaxResponseContentBufferSize = MemberPages.BytesMax,
        };
        await Task.WhenAll(
            AskMetricsAsync(http),
            FailureOfAsync(async () => Report.Readiness = await MemberPages.ReadinessAsync(http, Url(), _deadline)),
            AskStatusAsync(token),
            AskListAsync(token));
    }

    public void Close()
    {
        if (_channel.IsCompletedSuccessfully)
        {
            _channel.Result.Close();
        }
    }

    private Uri Url() => MemberHttp.UrlOf(Endpoint, _options.Tls);

    private async Task AskMetricsAsync(HttpClient http)
    {
        var error = await SignalAfterAsync(FailureOfAsync(SampleAsync), _sampled);
        Report.MetricsError = error ?? await AskAgainAsync(SampleAsync);

        async Task SampleAsync()
        {
            var sample = await MemberPages.MetricsAsync(http, Url(), _deadline);
            (Report.Earlier, Report.Metrics) = sample.MemberId != 0
                ? (Report.Metrics, sample)
                : throw new HttpRequestException("these are not the metrics of a member");
        }
    }

    private async Task AskStatusAsync(Task<string?> token)
    {
        Report.StatusError = await FailureOfAsync(SampleAsync) ?? await AskAgainAsync(SampleAsync);

        async Task SampleAsync()
        {
            await _channel;
            Report.WasSentToken = await token is not null;
            Report.Status = await CallAsync(EtcdMethods.Status, new StatusRequest(), await token);
        }
    }

    private async Task AskListAsync(Task<string?> token)
    {
        Report.ListError = await SignalAfterAsync(FailureOfAsync(ListAsync), _listed);

        async Task ListAsync()
        {
            await _channel;
            Report.List = await CallAsync(EtcdMethods.MemberList, new MemberListRequest(), await token);
        }
    }

    private static async Task<string?> SignalAfterAsync(Task<string?> request, TaskCompletionSource done)
    {
        try
        {
            return await request;
        }
        finally
        {
            done.SetResult();
        }
    }

    private async Task<string?> AskAgainAsync(Func<Task> ask)
    {
        await FailureOfAsync(() => Task.Delay(Interval, _deadline));
        var began = Stopwatch.GetTimestamp();
        var error = await FailureOfAsync(ask);
        return error == TimedOut && Stopwatch.GetElapsedTime(began) < PatienceMin ? null : error;
    }

    private async Task<TResponse> CallAsync<TRequest, TResponse>(
        GrpcMethod<TRequest, TResponse> method, TRequest request, string? token)
    {
        KeyValuePair<string, string>[]? metadata = token is null ? null : [new("token", token)];
        return await (await _channel).UnaryAsync(method, request, deadline: null, _deadline, metadata);
    }

    /// <returns>Null on success.</returns>
    private async Task<string?> FailureOfAsync(Func<Task> ask)
    {
        try
        {
            await ask();
            return null;
        }
        catch (OperationCanceledException)
        {
            return TimedOut;
        }
        catch (GrpcCallException failure)
        {
            return _deadline.IsCancellationRequested ? TimedOut
                : failure.Detail.Replace($"cannot connect to {Endpoint.Authority}: ", "", StringComparison.Ordinal);
        }
        catch (Exception failure) when (failure is HttpRequestException or UriFormatException or IOException)
        {
            return TlsFailure.KnownTextOf(failure) ?? failure.GetBaseException().Message;
        }
    }
}
