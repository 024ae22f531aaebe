using System.Globalization;
using System.Runtime.InteropServices;
using ActorEtcd.Host.Config;
using ActorEtcd.Host.Logging;
using ActorEtcd.Host.Member.Lifecycle;

namespace ActorEtcd.Host.Server;

/// <summary>The start-up log lines, with etcd's wording: version, identity and listeners.</summary>
internal static class StartLog
{
    private const string Caller = "embed";

    public static void Starting(ServerOptions options, MemberStart start, LogWriter log) => log.Write(
        LogSeverity.Info,
        Caller,
        "starting an etcd server",
        ("etcd-version", options.CompatVersion),
        ("actor-etcd-version", typeof(StartLog).Assembly.GetName().Version?.ToString(3)),
        ("runtime", RuntimeInformation.FrameworkDescription),
        ("name", options.Name),
        ("member-id", start.Self.ToString()),
        ("cluster-id", start.ClusterId.ToString("x", CultureInfo.InvariantCulture)),
        ("member-initialized", !start.IsNew),
        ("data-dir", options.DataDirectory),
        ("initial-advertise-peer-urls", Texts(options.AdvertisePeerUrls)),
        ("listen-peer-urls", Texts(options.ListenPeerUrls)),
        ("advertise-client-urls", Texts(options.AdvertiseClientUrls)),
        ("listen-client-urls", Texts(options.ListenClientUrls)),
        ("listen-metrics-urls", Texts(options.ListenMetricsUrls)));

    /// <summary>Every port is open.</summary>
    public static void Serving(ServerOptions options, LogWriter log)
    {
        log.Write(LogSeverity.Info, Caller, "now serving peer/client/metrics");
        foreach (var url in options.ListenPeerUrls)
        {
            Tell(log, "serving peer traffic", url);
        }

        var isSplit = options.ListenHttpUrls.Count > 0;
        LogClientListeners(log, options.ListenClientUrls, isSplit ? "grpc" : "grpc+http");
        LogClientListeners(log, options.ListenHttpUrls, "http");
        foreach (var url in options.ListenMetricsUrls)
        {
            Tell(log, "serving metrics", url);
        }
    }

    private static void LogClientListeners(LogWriter log, IReadOnlyList<EtcdUrl> urls, string traffic)
    {
        foreach (var url in urls)
        {
            var message = url.IsTls ? "serving client traffic securely" : "serving client traffic insecurely; this is strongly discouraged!";
            log.Write(LogSeverity.Info, Caller, message, ("traffic", traffic), ("address", AddressOf(url)));
        }
    }

    private static void Tell(LogWriter log, string message, EtcdUrl url)
        => log.Write(LogSeverity.Info, Caller, message, ("address", AddressOf(url)));

    private static string AddressOf(EtcdUrl url) => url.ToString()[(url.Scheme.Length + "://".Length)..];

    private static IEnumerable<string> Texts(IEnumerable<EtcdUrl> urls) => urls.Select(static url => url.ToString());
}
