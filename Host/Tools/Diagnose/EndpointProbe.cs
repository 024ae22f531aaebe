using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Client.Tls;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Server.Diagnosis;

namespace ActorEtcd.Host.Tools.Diagnose;

/// <summary>
/// Asks one endpoint, and keeps whatever arrives before the deadline. It repeats no failed request, since a failure is
/// a result. Metrics need no login, which would need a quorum.
/// </summary>
internal sealed class EndpointProbe
{
    private const string TimedOut = "timed out";

    /// <summary>Between two looks. Their difference shows lag and slow links, whatever the load.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(1100);

    private readonly ClusterClientOptions _options;
    private readonly CancellationToken _deadline;
    private readonly Task<GrpcChannel> _channel;

    public EndpointProbe(ClientEndpoint endpoint, ClusterClientOptions options, CancellationToken deadline)
    {
        (Endpoint, _options, _deadline) = (endpoint, options, deadline);
        _channel = ClusterClient.DialOnceAsync(options, endpoint, deadline);
    }

    public ClientEndpoint Endpoint { get; }

    public StatusResponse? Status { get; private set; }

    public MemberListResponse? List { get; private set; }

    public MetricSet? Metrics { get; private set; }

    public MetricSet? Earlier { get; private set; }

    public SafeToStopReport? Readiness { get; private set; }

    public string? StatusError { get; private set; }

    public string? ListError { get; private set; }

    public string? MetricsError { get; private set; }

    /// <summary>The member that responded; 0 if none did.</summary>
    public ulong Id => Status?.Header?.MemberId ?? Metrics?.MemberId ?? 0;

    /// <returns>The token, which is null if auth is off, or else the error.</returns>
    public async Task<(string? Token, string? Error)> LogInAsync()
    {
        string? token = null;
        var request = new AuthenticateRequest { Name = _options.User, Password = _options.Password };
        var error = await FailureOfAsync(
            async () => token = (await CallAsync(AdminMethods.Authenticate, request, null)).Token);
        return (token, error == ClusterClient.AuthIsOff ? null : error);
    }

    /// <param name="token">Completes with null if there is none.</param>
    /// <param name="listed">Receives the member list as soon as it arrives.</param>
    public async Task RunAsync(Task<string?> token, Action<MemberListResponse> listed)
    {
        using var handler = MemberHttp.HandlerOf(_options.Tls, Endpoint.Address);
        using var http = new HttpClient(handler)
        {
            Timeout = Timeout.InfiniteTimeSpan,
            MaxResponseContentBufferSize = MemberPages.BytesMax,
        };
        await Task.WhenAll(
            AskMetricsAsync(http),
            FailureOfAsync(async () => Readiness = await MemberPages.ReadinessAsync(http, Url(), _deadline)),
            AskStatusAsync(token),
            AskListAsync(token, listed));
    }

    public void Close()
    {
        if (_channel.IsCompletedSuccessfully)
        {
            _channel.Result.Close();
        }
    }

    private Uri Url() => MemberHttp.UrlOf(Endpoint, _options.Tls);

    private async Task AskMetricsAsync(HttpClient http) => MetricsError = await FailureOfAsync(async () =>
    {
        var first = await MemberPages.MetricsAsync(http, Url(), _deadline);
        Metrics = first.MemberId != 0 ? first : throw new HttpRequestException("these are not the metrics of a member");
        await Task.Delay(Interval, _deadline);
        (Metrics, Earlier) = (await MemberPages.MetricsAsync(http, Url(), _deadline), first);
    });

    private async Task AskStatusAsync(Task<string?> token) => StatusError = await FailureOfAsync(async () =>
    {
        await _channel;
        Status = await CallAsync(EtcdMethods.Status, new StatusRequest(), await token);
        await Task.Delay(Interval, _deadline);
        Status = await CallAsync(EtcdMethods.Status, new StatusRequest(), await token);
    });

    private async Task AskListAsync(Task<string?> token, Action<MemberListResponse> listed)
        => ListError = await FailureOfAsync(async () =>
        {
            await _channel;
            List = await CallAsync(EtcdMethods.MemberList, new MemberListRequest(), await token);
            listed(List);
        });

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
        catch (Exception failure) when (failure is HttpRequestException or UriFormatException)
        {
            return TlsFailure.KnownTextOf(failure) ?? failure.GetBaseException().Message;
        }
    }
}
