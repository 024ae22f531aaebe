using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Options;

namespace ActorEtcd.Host.ServiceDiscovery;

/// <summary>The application's health checks that have a given name or tag.</summary>
internal sealed class FollowedHealth
{
    private readonly HealthCheckService _health;
    private readonly string _selector;

    public FollowedHealth(IServiceProvider services, string selector)
    {
        _selector = selector;

        // A misspelled name would select no check, which counts as healthy.
        var checks = services.GetRequiredService<IOptions<HealthCheckServiceOptions>>().Value.Registrations;
        _health = checks.Any(IsFollowed) && services.GetService<HealthCheckService>() is { } health
            ? health
            : throw new InvalidOperationException(
                $"EtcdRegistrationOptions.HealthCheck is '{selector}', but no health check has that name or tag; "
                + "add one with AddHealthChecks");
    }

    /// <returns>Why the instance should get no calls, or null.</returns>
    public async Task<string?> ProblemAsync(TimeSpan limit, TimeProvider time, CancellationToken stop)
    {
        // A TTL may exceed the range of a timer.
        limit = limit.TotalDays > 1 ? TimeSpan.FromDays(1) : limit;
        using var timeout = new CancellationTokenSource(limit, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, stop);
        try
        {
            // A check that ignores its token must not delay the withdrawal.
            var report = await _health.CheckHealthAsync(IsFollowed, either.Token).WaitAsync(either.Token)
                .ConfigureAwait(false);
            return report.Entries.Where(static check => check.Value.Status == HealthStatus.Unhealthy)
                .Select(static check => $"the health check '{check.Key}' is unhealthy").FirstOrDefault();
        }
        catch (Exception failure) when (!stop.IsCancellationRequested)
        {
            return timeout.IsCancellationRequested
                ? $"the health check '{_selector}' took more than {limit}"
                : $"the health check '{_selector}' could not run: {failure.Message}";
        }
    }

    private bool IsFollowed(HealthCheckRegistration check)
        => check.Name.Equals(_selector, StringComparison.OrdinalIgnoreCase) || check.Tags.Contains(_selector);
}
