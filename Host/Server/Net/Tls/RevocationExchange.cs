using System.Text;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Tls;
using ActorEtcd.Host.Member.Routes;
using Microsoft.Extensions.Logging;

namespace ActorEtcd.Host.Server.Net.Tls;

/// <summary>
/// Fetches the revocations that members know, so that a host that was down, was put back or is missing from a copy of
/// <c>init</c>'s folder gets them too. It uses client URLs, which are all that proxies and standbys can reach.
/// </summary>
internal sealed class RevocationExchange(
    KnownRevocations known, Func<IEnumerable<(Uri Url, ClientTls? Tls)>> sources, ILogger logger, TimeProvider time)
    : IAsyncDisposable
{
    private const int ResponseBytesMax = 4 << 20;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(3);

    private readonly PeriodicTimer _timer = new(Interval, time);
    private readonly CancellationTokenSource _stop = new();
    private Task _running = Task.CompletedTask;
    private bool _isCutOff;
    private string? _fileFailure;

    /// <summary>Completes after the first round, which is to precede the first client.</summary>
    public Task StartAsync()
    {
        var first = RunRoundAsync();
        _running = RepeatAsync(first);
        return first;
    }

    /// <summary>Asks every source once.</summary>
    /// <returns>For each, why it failed, or null.</returns>
    public Task<string?[]> FetchAllAsync()
        => Task.WhenAll(sources().Distinct().Select(source => FetchAsync(source.Url, source.Tls)));

    public async ValueTask DisposeAsync()
    {
        _timer.Dispose();
        await _stop.CancelAsync();
        await _running;
        Remember();
        _stop.Dispose();
    }

    private async Task RepeatAsync(Task first)
    {
        // The caller of the start gets its failure.
        await first.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        while (await _timer.WaitForNextTickAsync())
        {
            await RunRoundAsync();
        }
    }

    private async Task RunRoundAsync()
    {
        var failures = await FetchAllAsync();
        var isCutOff = failures.Length > 0 && !failures.Contains(null);
        if (isCutOff && !_isCutOff && !_stop.IsCancellationRequested)
        {
            logger.LogWarning(
                "cannot ask any member for revocations, so keys whose 'init revoke' has missed this host work here "
                    + "until one responds at its client URL: {Reasons}",
                string.Join("; ", failures));
        }

        _isCutOff = isCutOff;
        Remember();
    }

    /// <returns>Why it failed, or null.</returns>
    private async Task<string?> FetchAsync(Uri member, ClientTls? tls)
    {
        try
        {
            using var handler = MemberHttp.HandlerOf(tls, dialTimeout: RequestTimeout);
            using var http = new HttpClient(handler);
            (http.Timeout, http.MaxResponseContentBufferSize) = (RequestTimeout, ResponseBytesMax);
            var body = await http.GetByteArrayAsync(new Uri(member, HttpRoutes.Revocations.Path), _stop.Token);
            if (known.Learn(Encoding.ASCII.GetString(body)) is > 0 and var count)
            {
                logger.LogWarning(
                    "learned {Count} revocation statement(s) from {Member}; open connections last until a restart",
                    count,
                    member);
            }

            return null;
        }
        catch (Exception failure) when (failure is HttpRequestException or IOException or OperationCanceledException)
        {
            return $"{member}: {TlsFailure.TextOf(failure)}";
        }
    }

    private void Remember()
    {
        try
        {
            known.Remember();
            _fileFailure = null;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            if (_fileFailure != failure.Message)
            {
                logger.LogError("cannot read or keep revocations, so revoked keys may work: {Reason}", failure.Message);
            }

            _fileFailure = failure.Message;
        }
    }
}
