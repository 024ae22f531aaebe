using ActorEtcd.Host.Client.Retry;
using ActorEtcd.Host.Member.Transport;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorEtcd.Host.Member.Hosting;

/// <summary>
/// Repeats work on the store, whose failures must not stop the host. It starts after all hosted services and stops
/// before them, so the store and the listeners run meanwhile, in whichever order they were added.
/// </summary>
/// <param name="activity">Names the work in the log.</param>
internal abstract class RetryingService(IServiceProvider services, string category, string activity)
    : IHostedLifecycleService, IDisposable
{
    private static readonly Backoff Retry = Backoff.Constant(TimeSpan.FromMilliseconds(500));

    // Never disposed: it has no timer, and the work may outlast the service provider.
    private readonly CancellationTokenSource _stop = new();
    private Task? _running;

    protected IServiceProvider Services { get; } = services;

    protected TimeProvider Time { get; } = services.GetService<TimeProvider>() ?? TimeProvider.System;

    protected ILogger Log { get; }
        = services.GetService<ILoggerFactory>()?.CreateLogger(category) ?? NullLogger.Instance;

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Does not wait for the store, which may need other instances for a quorum.</summary>
    public virtual Task StartedAsync(CancellationToken cancellationToken)
    {
        Start();
        return Task.CompletedTask;
    }

    public virtual Task StoppingAsync(CancellationToken cancellationToken) => StopAsync(cancellationToken);

    public async Task StopAsync(CancellationToken cancellationToken)
    {
        Cancel();
        await (_running ?? Task.CompletedTask).WaitAsync(cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public virtual void Dispose() => Cancel();

    protected void Start() => _running ??= Task.Run(() => RunAsync(_stop.Token));

    /// <summary>Called again at once when it returns, and after a pause when it throws.</summary>
    protected abstract Task AttemptAsync(CancellationToken stop);

    /// <summary>Called after the last attempt.</summary>
    protected virtual Task FinishAsync() => Task.CompletedTask;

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
