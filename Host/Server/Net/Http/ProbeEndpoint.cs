using System.Text;
using ActorEtcd.Host.Member.Routes;
using ActorEtcd.Host.Server.Observability.Metrics;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;

namespace ActorEtcd.Host.Server.Net.Http;

/// <summary>
/// <c>/livez</c> and <c>/readyz</c>: named checks, each also under a path of its own. A check returns null when it
/// passes, otherwise the reason.
/// </summary>
internal sealed class ProbeEndpoint
{
    private readonly Route _route;
    private readonly string _type;
    private readonly IReadOnlyList<(string Name, Func<CancellationToken, ValueTask<string?>> Run)> _checks;
    private readonly MetricFamily<Gauge> _last;
    private readonly MetricFamily<Counter> _total;

    private ProbeEndpoint(
        Route route,
        MetricRegistry registry,
        params (string Name, Func<CancellationToken, ValueTask<string?>> Run)[] checks)
    {
        _route = route;
        _type = route.Path[1..];
        _checks = checks;
        _last = registry.Gauges(
            "etcd_server_healthcheck", "The result of each kind of healthcheck.", "type", "name");
        _total = registry.Counters(
            "etcd_server_healthchecks_total", "The total number of each kind of healthcheck.", "type", "name", "status");
    }

    /// <summary>Passes while the member catches up, because a restart would only delay it.</summary>
    public static ProbeEndpoint Live(IServerInfo info, MetricRegistry registry) => new(
        HttpRoutes.Live, registry, ("serializable_read", cancel => info.TryReadAsync(serializable: true, cancel)));

    public static ProbeEndpoint Ready(IServerInfo info, MetricRegistry registry) => new(
        HttpRoutes.Ready,
        registry,
        ("data_corruption", _ => Check(!info.Alarms.Contains("CORRUPT"), "alarm activated: CORRUPT")),
        ("serializable_read", cancel => ReadAsClientAsync(info, serializable: true, cancel)),
        ("linearizable_read", cancel => ReadAsClientAsync(info, serializable: false, cancel)),
        ("non_learner", _ => Check(!info.IsLearner, "not supported for learner")));

    public void Map(HttpRouter router)
    {
        router.MapGet(_route, call =>
        {
            call.Query.TryGetValue("exclude", out StringValues excluded);
            return ServeAsync(call, name => !excluded.Contains(name));
        });
        foreach ((string name, _) in _checks)
        {
            router.MapGet(_route.Below(name), call => ServeAsync(call, other => other == name));
        }
    }

    private static ValueTask<string?> Check(bool holds, string reason) => new(holds ? null : reason);

    private static ValueTask<string?> ReadAsClientAsync(IServerInfo info, bool serializable, CancellationToken cancel)
        => (info.NotServingReason ?? (serializable ? null : info.RefusalReason)) is { } reason
            ? new(reason)
            : info.TryReadAsync(serializable, cancel);

    private async ValueTask ServeAsync(HttpCall call, Func<string, bool> wanted)
    {
        var report = new StringBuilder();
        bool healthy = true;
        foreach ((string name, Func<CancellationToken, ValueTask<string?>> run) in _checks.Where(c => wanted(c.Name)))
        {
            string? reason = await run(call.Aborted);
            report.Append(reason is null ? $"[+]{name} ok\n" : $"[-]{name} failed: {reason}\n");
            healthy &= reason is null;
            _last.With(_type, name).Set(reason is null ? 1 : 0);
            _total.With(_type, name, reason is null ? "success" : "error").Increment();
        }

        if (!healthy)
        {
            await call.ErrorAsync(StatusCodes.Status503ServiceUnavailable, report.ToString());
            return;
        }

        string text = call.Query.ContainsKey("verbose") ? report.ToString() : string.Empty;
        await call.RespondAsync(StatusCodes.Status200OK, "text/plain; charset=utf-8", text + "ok\n");
    }
}
