using System.Diagnostics;
using ActorEtcd.Checkpoints;
using ActorEtcd.Host.Server.Observability.Metrics;
using ActorEtcd.Raft;

namespace ActorEtcd.Host.Server.Observability.Instruments;

/// <summary>Checkpoint transfer metrics, mostly under etcd's names. Used only by the Raft actor.</summary>
internal sealed class SnapshotMetrics(MetricRegistry registry) : ICheckpointObserver
{
    private readonly Direction _send = new(registry, "send", "To");
    private readonly Direction _receive = new(registry, "receive", "From");

    private readonly Gauge _installing = registry.Gauge(
        "etcd_server_snapshot_apply_in_progress_total", "Whether this member is installing a checkpoint from the leader: 1 or 0.");

    private readonly MetricFamily<Counter> _fetchFailures = registry.Counters(
        "actor_etcd_checkpoint_fetch_failures_total", "Failed fetches of the leader's checkpoint.", "reason");

    /// <summary>Creates the series at zero, so that a rate exists from the first transfer.</summary>
    public void Know(MemberId other)
    {
        _send.Know(other);
        _receive.Know(other);
        Array.ForEach(Enum.GetValues<FetchFailure>(), failure => _fetchFailures.With(LabelOf(failure)));
    }

    public void SendBegins(MemberId to) => _send.Begins(to);

    public void SendEnded(MemberId to, bool isSuccess) => _send.Ended(to, isSuccess);

    public void ReceiveBegins(MemberId from) => _receive.Begins(from);

    public void ReceiveEnded(MemberId from, bool isSuccess) => _receive.Ended(from, isSuccess);

    public void InstallChanged(bool isUnderWay) => _installing.Set(isUnderWay ? 1 : 0);

    void ICheckpointObserver.ReceiveFailed(FetchFailure failure) => _fetchFailures.With(LabelOf(failure)).Increment();

    private static string LabelOf(FetchFailure failure) => failure switch
    {
        FetchFailure.NoSpace => "no_space",
        FetchFailure.Disk => "disk",
        FetchFailure.Timeout => "timeout",
        FetchFailure.Unavailable => "unavailable",
        _ => "corrupt",
    };

    private sealed class Direction(MetricRegistry registry, string way, string label)
    {
        private readonly MetricFamily<Gauge> _underWay = registry.Gauges(
            $"etcd_network_snapshot_{way}_inflights_total", "Checkpoint transfers in progress.", label);

        private readonly MetricFamily<Counter> _successes = registry.Counters(
            $"etcd_network_snapshot_{way}_success", "Successful checkpoint transfers.", label);

        private readonly MetricFamily<Counter> _failures = registry.Counters(
            $"etcd_network_snapshot_{way}_failures", "Failed checkpoint transfers.", label);

        private readonly MetricFamily<Histogram> _duration = registry.Histograms(
            $"etcd_network_snapshot_{way}_total_duration_seconds",
            "Duration of checkpoint transfers.",
            Histogram.Exponential(0.1, 2, 10),
            label);

        private readonly Dictionary<MemberId, long> _begun = [];

        public void Know(MemberId member)
        {
            var id = member.ToString();
            _underWay.With(id);
            _successes.With(id);
            _failures.With(id);
            _duration.With(id);
        }

        public void Begins(MemberId member)
        {
            _begun[member] = Stopwatch.GetTimestamp();
            _underWay.With(member.ToString()).Increment();
        }

        public void Ended(MemberId member, bool isSuccess)
        {
            _underWay.With(member.ToString()).Decrement();
            if (!_begun.Remove(member, out var begun) || !isSuccess)
            {
                _failures.With(member.ToString()).Increment();
                return;
            }

            _successes.With(member.ToString()).Increment();
            _duration.With(member.ToString()).Observe(Stopwatch.GetElapsedTime(begun).TotalSeconds);
        }
    }
}
