using System.Diagnostics;
using ActorEtcd.Host.Client.EtcdClient;

namespace ActorEtcd.Host.Server.Diagnosis;

/// <summary>Reads the HTTP pages of a member that need no user.</summary>
internal static class MemberPages
{
    public const long BytesMax = 16 * 1024 * 1024;

    public static MetricSet Received(string metrics) => new(metrics, Stopwatch.GetElapsedTime(0));

    /// <exception cref="HttpRequestException">The member does not respond, or serves no metrics here.</exception>
    public static async Task<MetricSet> MetricsAsync(HttpClient http, Uri member, CancellationToken cancellation)
        => Received(await http.GetStringAsync(new Uri(member, "metrics"), cancellation));

    /// <returns>Null from etcd, which has no such page.</returns>
    /// <exception cref="HttpRequestException">The member does not respond.</exception>
    public static async Task<SafeToStopReport?> ReadinessAsync(
        HttpClient http, Uri member, CancellationToken cancellation)
    {
        using var response = await http.GetAsync(new Uri(member, SafeToStopReport.Path), cancellation);
        return SafeToStopReport.Read(await response.Content.ReadAsByteArrayAsync(cancellation));
    }
}
