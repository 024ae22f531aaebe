using ActorEtcd.Client;
using ActorEtcd.Host.Client.Retry;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace ActorEtcd.Host.Api.Workers;

/// <summary>Campaigns, runs the election's worker for one term, resigns, and campaigns again.</summary>
internal sealed class LeaderService(
    IServiceProvider services, IEtcd etcd, object workerKey, string election, EtcdLeaderOptions options)
    : RetryingService(services, "ActorEtcd.Leader", $"the campaign for {election}")
{
    private static readonly Backoff AfterFailure = new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(30));

    private int _failures;

    protected override async Task AttemptAsync(CancellationToken stop)
    {
        var term = await etcd.CampaignAsync(election, options.Value, options.TimeToLive, stop).ConfigureAwait(false);
        var begunAt = Time.GetTimestamp();
        if (!await TryLeadAsync(term, stop).ConfigureAwait(false))
        {
            var hasWorkedLong = Time.GetElapsedTime(begunAt) > AfterFailure.Max;
            _failures = hasWorkedLong ? 0 : _failures;
            await AfterFailure.WaitUnlessStoppedAsync(Time, stop, _failures++);
        }
    }

    /// <returns>False if the worker failed.</returns>
    private async Task<bool> TryLeadAsync(IEtcdHeldKey term, CancellationToken stop)
    {
        // Still linked while the instance resigns, which cancels whatever a failed worker has left running.
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop, term.Lost);
        try
        {
            await WorkAsync(term, ended.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested || !term.IsHeld)
        {
            Log.LogInformation("this instance no longer leads {Election}", election);
        }
        catch (Exception failure)
        {
            Log.LogError(failure, "the worker of {Election} failed, so this instance resigns", election);
            return false;
        }
        finally
        {
            await ReleaseAsync([term]).ConfigureAwait(false);
        }

        return true;
    }

    private async Task WorkAsync(IEtcdHeldKey term, CancellationToken ended)
    {
        ended.ThrowIfCancellationRequested();
        Log.LogInformation("this instance leads {Election} at revision {Revision}", election, term.FencingRevision);
        var scope = Services.CreateAsyncScope();
        await using (scope.ConfigureAwait(false))
        {
            var worker = scope.ServiceProvider.GetRequiredKeyedService<IEtcdLeaderWorker>(workerKey);
            await worker.RunAsync(term, ended).ConfigureAwait(false);

            // Resigning would make the instances repeat finished work in turn, without a pause.
            await Task.Delay(Timeout.Infinite, ended).ConfigureAwait(false);
        }
    }
}
