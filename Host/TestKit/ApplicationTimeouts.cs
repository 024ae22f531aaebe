using ActorEtcd.Client;
using ActorEtcd.Host.Member.Embedding;
using Akka.Cluster;

namespace ActorEtcd.TestKit;

/// <summary>Finds how long an outage must last for an application to give up on everything that it waits for.</summary>
internal static class ApplicationTimeouts
{
    /// <summary>For the next request to begin, and for a busy machine.</summary>
    private static readonly TimeSpan Margin = TimeSpan.FromSeconds(5);

    /// <summary>What Akka's failure detector needs beyond the pause that it accepts.</summary>
    private static readonly TimeSpan Detection = TimeSpan.FromSeconds(2);

    /// <summary>Timeouts beyond <see cref="EtcdCluster.OperationTimeout"/> are left out.</summary>
    /// <param name="splitsAkkaCluster">Whether a partition also hits the application's remoting.</param>
    public static TimeSpan OutageFor(IEnumerable<EtcdMember> victims, bool splitsAkkaCluster, TimeSpan least) => victims
        .Where(static victim => victim.IsRunning)
        .SelectMany(victim => Of(victim, splitsAkkaCluster))
        .Where(static timeout => timeout <= EtcdCluster.OperationTimeout)
        .Select(static timeout => timeout + Margin)
        .Append(least)
        .Max();

    private static IEnumerable<TimeSpan> Of(EtcdMember instance, bool splitsAkkaCluster)
    {
        List<TimeSpan> timeouts = [instance.Faults.JournalTimeout, .. instance.Faults.LeaseTimeouts];
        if (instance.Etcd.RemoteTimeout is { } request)
        {
            timeouts.Add(request);
        }

        if (splitsAkkaCluster && instance.System.Settings is { HasCluster: true, Config: var config })
        {
            // A side without the store downs itself once its request for the resolver's lease has timed out.
            var pause = Cluster.Get(instance.System).Settings.FailureDetectorConfig
                .GetTimeSpan("acceptable-heartbeat-pause");
            var lease = instance.Etcd.Downed?.LeaseTimeout ?? Margin;
            timeouts.Add(pause + Detection + config.GetTimeSpan(DowningReport.StableAfter) + lease);
        }

        return timeouts;
    }
}
