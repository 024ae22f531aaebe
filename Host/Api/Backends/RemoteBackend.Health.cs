using ActorEtcd.Client;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Wire;
using Microsoft.Extensions.Logging;
using Rpc = ActorEtcd.Host.Protos.Etcdserverpb;

namespace ActorEtcd.Host.Api.Backends;

// The periodic probe. It also moves idle watches away from a silent member, and keeps the token and the known revision fresh.
internal sealed partial class RemoteBackend
{
    private const int IdleSecondsMax = 30;

    // Without generated messages, whose compilation would be a tenth of a client's start.
    private static readonly GrpcMethod<byte[], string[]> StatusErrors
        = new($"/{EtcdMethods.Maintenance}/Status", static _ => 0, static (_, _) => { }, ErrorsIn);

    private readonly ProbeDemand _demand;
    private volatile TaskCompletionSource _probed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Empty while the cluster is healthy.</summary>
    private volatile string _fault = EtcdHealth.Connecting;

    public EtcdHealth Health
    {
        get
        {
            _demand.OnHealthCheck();
            return KnownHealth;
        }
    }

    public EtcdHealth KnownHealth
    {
        get
        {
            var fault = _fault;
            return _terminated.IsCancellationRequested ? EtcdHealth.Terminated : new(fault.Length == 0, fault);
        }
    }

    public Task NextProbe => _probed.Task;

    public async Task<(long Used, long Quota)> SizeAsync(CancellationToken cancellationToken)
    {
        var status = await StatusAsync(cancellationToken).ConfigureAwait(false);
        return (status.UsedBytes, status.QuotaBytes);
    }

    // The history of a remote cluster is its operator's to compact.
    public Task<bool> TryCompactAsync(CancellationToken cancellationToken) => Task.FromResult(false);

    private static string[] ErrorsIn(ReadOnlySpan<byte> status)
    {
        List<string> errors = [];
        for (var reader = new ProtoReader(status.ToArray()); reader.Seek(Rpc.StatusResponse.ErrorsFieldNumber);)
        {
            errors.Add(reader.String().Trim());
        }

        return [.. errors];
    }

    private async Task MonitorAsync()
    {
        // Keeps the first connection off the thread that creates the client.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        while (!_terminated.IsCancellationRequested)
        {
            Report(await ProbeAsync().ConfigureAwait(false));
            Interlocked.Exchange(ref _probed, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
            var mayIdle = _fault.Length == 0 && !_settings.SyncsEndpoints;
            await _demand.WaitAsync(mayIdle, _terminated).ConfigureAwait(false);
        }

        _probed.SetResult();
        await _client.DisposeAsync().ConfigureAwait(false);
    }

    private async Task<string> ProbeAsync()
    {
        var timeout = _timeout / 3;
        try
        {
            await CheckRevisionAsync(timeout).ConfigureAwait(false);
            if (_settings.SyncsEndpoints)
            {
                await SyncEndpointsAsync(timeout).ConfigureAwait(false);
            }

            return await AlarmsAsync(timeout).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            return $"no member at the endpoints serves this client: {(failure as ClientRpcException)?.Detail ?? failure.Message}";
        }
    }

    // Follows a linearizable read, so the member's list is current. Learners refuse most requests.
    private async Task SyncEndpointsAsync(TimeSpan timeout)
    {
        var request = new Rpc.MemberListRequest();
        var list = await _client
            .RetryWithinAsync(EtcdMethods.MemberList, request, isIdempotent: true, timeout, _terminated)
            .ConfigureAwait(false);
        var voters = list.Members.Where(static member => !member.IsLearner);
        var endpoints = _settings.EndpointsWith(
            voters.SelectMany(static member => member.ClientURLs), _client.Endpoints, list.Header?.ClusterId);
        if (!endpoints.SequenceEqual(_client.Endpoints))
        {
            _client.Endpoints = endpoints;
            var texts = string.Join(',', endpoints.Select(static one => one.Text));
            _log(LogLevel.Information, $"the endpoints are now {texts}");
        }
    }

    // The Alarm call would write to the log.
    private async Task<string> AlarmsAsync(TimeSpan timeout)
    {
        try
        {
            var errors = await _client.RetryWithinAsync(StatusErrors, [], isIdempotent: true, timeout, _terminated)
                .ConfigureAwait(false);
            var lacksOnlySpace = errors.All(static error => error.Contains("NOSPACE", StringComparison.Ordinal)
                || error.Contains("no space left", StringComparison.Ordinal));
            var summary = lacksOnlySpace ? EtcdHealth.OutOfSpace : "the cluster reports";
            return errors.Length == 0 ? string.Empty : $"{summary}: {string.Join("; ", errors)}";
        }
        catch (ClientRpcException failure) when (!failure.IsTransient)
        {
            // Some releases of etcd give the status only to administrators.
            return string.Empty;
        }
    }

    private void Report(string fault)
    {
        var before = _fault;
        _fault = fault;
        if (_terminated.IsCancellationRequested)
        {
            return;
        }

        if (fault.Length > 0 && before is "" or EtcdHealth.Connecting)
        {
            _log(LogLevel.Warning, fault);
        }
        else if (fault.Length == 0 && before.Length > 0)
        {
            _log(LogLevel.Information, "the remote cluster is healthy");
        }
    }
}
