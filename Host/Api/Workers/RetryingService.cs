using ActorEtcd.Host.Client.Retry;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorEtcd.Host.Api.Workers;

/// <summary>
/// Repeats work on the store, whose failures must not stop the host. It starts after all hosted services and stops
/// before them, so the store and the listeners run meanwhile, in whichever order they were added.
/// </summary>
/// <param name="activity">Names the work in the log.</param>
internal abstract class RetryingService(IServiceProvider services, string category, string activity)
    : IHostedLifecycleService, IDisposable
{
    private static readonly Backoff Retry = Backoff.Constant(TimeSpan.FromMilliseconds(500));

    /// <summary>With the default drain, this fits into the ten seconds that Docker gives a container to stop.</summary>
    private static readonly TimeSpan ReleaseTimeout = TimeSpan.FromSeconds(4);

    // Never disposed: it has no timer, and the work may outlast the service provider.
    private readonly CancellationTokenSource _stop = new();
    private RegisteredWaitHandle? _stopSignal;
    private Task? _running;

    protected IServiceProvider Services { get; } = services;

    protected HostContext Context { get; } = services.GetRequiredService<HostContext>();

    protected TimeProvider Time => Context.Time;

    protected ILogger Log { get; }
        = services.GetService<ILoggerFactory>()?.CreateLogger(category) ?? NullLogger.Instance;

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Does not wait for the store, which may need other instances for a quorum.</summary>
    public virtual Task StartedAsync(CancellationToken cancellationToken)
    {
        // The host stops its services in turn, so a slow one would delay the withdrawal of all the others.
        Context.Stopping += Cancel;
        if (Services.GetService<IHostApplicationLifetime>()?.ApplicationStopping is { } stopping)
        {
            // The token's callbacks also run in turn, but its handle is set before the first.
            _stopSignal = ThreadPool.RegisterWaitForSingleObject(
                stopping.WaitHandle, (_, _) => Cancel(), state: null, Timeout.Infinite, executeOnlyOnce: true);
        }

        Start();
        return Task.CompletedTask;
    }

    public virtual Task StoppingAsync(CancellationToken cancellationToken)
    {
        Context.BeginStop();
        return StopAsync(cancellationToken);
    }

    public async Task StopAsync(CancellationToken cancellationToken)
    {
        Cancel();
        await (_running ?? Task.CompletedTask).WaitAsync(cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public virtual void Dispose()
    {
        _stopSignal?.Unregister(waitObject: null);
        Cancel();
    }

    protected void Start() => _running ??= Task.Run(() => RunAsync(_stop.Token));

    /// <summary>Called again at once when it returns, and after a pause when it throws.</summary>
    protected abstract Task AttemptAsync(CancellationToken stop);

    /// <summary>Called after the last attempt.</summary>
    protected virtual Task FinishAsync() => Task.CompletedTask;

    /// <summary>Revokes leases without waiting long for a silent store, where they expire anyway.</summary>
    protected async Task ReleaseAsync(IEnumerable<IAsyncDisposable> leases)
        => await Task.WhenAll(leases.Select(static lease => lease.DisposeAsync().AsTask()))
            .WaitAsync(ReleaseTimeout, Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    // The application's callbacks may block or throw.
    private void Cancel() => _ = _stop.CancelAsync().Observed();

    private async Task RunAsync(CancellationToken stop)
    {
        var warnings = new LogBackoff(Time);
        while (!stop.IsCancellationRequested)
        {
            try
            {
                await AttemptAsync(stop).ConfigureAwait(false);
                warnings.Forget(activity);
            }
            catch (Exception failure)
            {
                if (!stop.IsCancellationRequested && warnings.IsDue(activity, failure.Message))
                {
                    Log.LogWarning("{Activity} failed, retrying: {Reason}", activity, failure.Message);
                }

                await Retry.WaitUnlessStoppedAsync(Time, stop);
            }
        }

        await FinishAsync().ConfigureAwait(false);
    }
}
