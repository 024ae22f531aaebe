using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Server.Diagnosis;

namespace ActorEtcd.Host.Tools.Diagnose;

/// <summary>
/// Assigns the responses of endpoints to members, by the id in each response. An address proves nothing: members often
/// advertise localhost.
/// </summary>
internal sealed class MemberRoster
{
    private const string KnownPeers = "etcd_network_known_peers";

    private readonly EndpointProbe[] _given;
    private readonly EndpointProbe[] _all;

    /// <summary>Those at which a member of the first cluster that responded did.</summary>
    private readonly EndpointProbe[] _responding;
    private readonly MemberListResponse? _list;

    public MemberRoster(EndpointProbe[] given, EndpointProbe[] advertised)
    {
        (_given, _all) = (given, [.. given, .. advertised]);
        var cluster = _all.Select(ClusterOf).FirstOrDefault(static id => id is not null);
        _responding = [.. _all.Where(probe => probe.Id != 0 && (ClusterOf(probe) ?? cluster) == cluster)];
        _list = _responding.Where(static probe => probe.List is not null)
            .MaxBy(static probe => probe.Status?.RaftAppliedIndex ?? 0)?.List;
    }

    private IEnumerable<EndpointProbe> Silent => _given.Where(static probe => probe.Id == 0);

    public ClusterReport ToReport(DateTimeOffset now, Action<string> warn)
    {
        var known = _list?.Members.Select(MemberReport.Of) ?? FromMetrics();
        MemberReport[] members =
            [.. known.Select(WithResponses).OrderBy(static one => one.Name, StringComparer.Ordinal)];
        foreach (var probe in Silent)
        {
            var failure = FailureAt(probe);
            if (!members.Any(member => member.Error.Contains(failure, StringComparison.Ordinal)))
            {
                warn($"warning: {failure}");
            }
        }

        bool IsMember(EndpointProbe probe)
            => _responding.Contains(probe) && members.Any(member => member.Id == probe.Id);
        return new ClusterReport(members, now)
        {
            Strangers =
                [.. _given.Where(probe => probe.Id != 0 && !IsMember(probe)).Select(static one => one.Endpoint.Text)],
        };
    }

    private static ulong? ClusterOf(EndpointProbe probe) => probe.Status?.Header?.ClusterId;

    private static string FailureAt(EndpointProbe probe)
        => $"{probe.Endpoint.Text}: {(probe.Id == 0 ? probe.StatusError : "another member responds there")}";

    /// <summary>A member lists the others only once it serves, and perhaps only for a user.</summary>
    private IEnumerable<MemberReport> FromMetrics()
    {
        ulong[] PeersIn(string metric) =>
        [
            .. from probe in _responding
               from series in probe.Metrics?.Of(metric) ?? []
               where series.Value == 1
               select MetricSet.IdOf(series.Label("Remote")),
        ];

        var surveyed = _responding.SelectMany(static probe => probe.Readiness?.Members ?? []).ToArray();
        var ids = _responding.Select(static probe => probe.Id)
            .Union(PeersIn(KnownPeers)).Union(PeersIn("etcd_network_active_peers"));
        foreach (var id in ids)
        {
            var hex = new MemberId(id).ToString();
            var entry = surveyed.FirstOrDefault(one => one.Id == hex);
            var name = entry is { Name.Length: > 0 } ? entry.Name : hex;
            yield return new(id, name) { IsLearner = entry?.IsLearner == true };
        }

        // Without that metric, a member that is down is known only by its endpoint.
        foreach (var probe in PeersIn(KnownPeers).Length == 0 ? Silent : [])
        {
            yield return new(0, probe.Endpoint.Text) { Endpoint = probe.Endpoint.Text, Error = FailureAt(probe) };
        }
    }

    private MemberReport WithResponses(MemberReport member)
    {
        EndpointProbe[] own = [.. _responding.Where(probe => probe.Id == member.Id)];
        if (own.Length == 0)
        {
            return member.Id == 0 ? member : member with { Error = WhySilent(member) };
        }

        // With --listen-client-http-urls, the status and the metrics are at different endpoints.
        var status = own.Select(static probe => probe.Status).FirstOrDefault(static one => one is not null);
        var scraped = own.FirstOrDefault(static probe => probe.Metrics is not null);
        var metricsSuffice = scraped?.Metrics?.Release is not null;
        return member with
        {
            Endpoint = own[0].Endpoint.Text,
            IsLearner = member.IsLearner
                || (member.Listed is null && scraped?.Metrics?.Value("etcd_server_is_learner") == 1),
            Status = status,
            Metrics = scraped?.Metrics,
            Earlier = scraped?.Earlier,
            Readiness = scraped?.Readiness,
            Error = scraped is null ? $"{own[0].Endpoint.Text} gave no metrics: {own[0].MetricsError}"
                : status is null && !metricsSuffice ? $"{own[0].Endpoint.Text} gave no status: {own[0].StatusError}"
                : "",
        };
    }

    private string WhySilent(MemberReport member)
    {
        var addresses = member.Listed?.ClientURLs.Select(static url => ClientEndpoint.Parse(url).Address).ToArray();
        var tried = addresses is null ? Silent : _all.Where(probe => addresses.Contains(probe.Endpoint.Address));
        return string.Join("; ", tried.Select(FailureAt)) is { Length: > 0 } failures ? failures
            : addresses is null
                ? $"it is not among the endpoints, and listing the members failed: {_responding[0].ListError}"
            : "it was not asked, because it advertises no client URL, or none with TLS";
    }
}
