using System.Collections.Concurrent;
using System.Diagnostics;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Specs.Processes.Chaos.Faults;
using ActorEtcd.Specs.Support;

namespace ActorEtcd.Specs.Processes.Chaos.Machines;

/// <summary>
/// Checks a cluster that compacts by its retention, whether or not the watches have kept up. No revision may be
/// discarded early, and a watch that is overtaken gets its missing events from another, so that the history is whole.
/// </summary>
internal sealed class RetentionJudge(ChaosCluster cluster, ChaosLog log, TimeSpan retention)
{
    public const string TooEarly = "was compacted within the retention";
    public const string Overtaken = "compacted watch";

    /// <summary>A member's clock is coarser than this process's.</summary>
    private static readonly TimeSpan ClockError = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan AskEvery = TimeSpan.FromMilliseconds(500);

    private readonly ConcurrentDictionary<long, string> _withoutPrevious = [];
    private volatile HistoryWatch[] _recorders = [];

    /// <summary>The caller disposes them.</summary>
    public HistoryWatch[] StartRecorders() => _recorders =
        [.. cluster.Members.Select((_, place) => new RecordingWatch(cluster.Members, place, log, this))];

    /// <summary>Judges a cancellation, and returns the compacted events that some watch has received so far.</summary>
    /// <returns>Also the last revision that those events cover.</returns>
    public (HistoryEvent[] Events, long Through) Missed(string member, long from, long compacted)
    {
        CheckAge(member, compacted);
        log.Count(Overtaken, Outcome.Acknowledged);
        if (_recorders.MaxBy(static recorder => recorder.NextRevision) is not { } best)
        {
            return ([], 0);
        }

        // The events are read last, so that they reach at least that far.
        long through = Math.Min(compacted, best.NextRevision - 1);
        return ([.. best.Events.Where(change => change.Revision >= from && change.Revision <= through)], through);
    }

    /// <summary>As in etcd, an event at the very revision of a compaction may lack its previous value.</summary>
    public void LackedPrevious(string member, long revision) => _withoutPrevious[revision] = member;

    public async Task ObserveAsync(CancellationToken stop)
    {
        await using var client = new ChaosClient(cluster.Members, log) { IsRoot = true };
        for (int turn = 0; !stop.IsCancellationRequested; turn++)
        {
            await CompactedAsync(client, turn % cluster.Members.Count);
            await Pauses.OrStopAsync(AskEvery, stop);
        }
    }

    public async Task CheckAtRestAsync()
    {
        await using var client = new ChaosClient(cluster.Members, log) { IsRoot = true };
        await Poll.UntilAsync(
            "a compaction by the retention", ChaosCluster.ReadyWithin, async () => await CompactedAsync(client, 0) > 0);
        foreach ((long revision, string member) in _withoutPrevious)
        {
            if (cluster.Logged($@"starting auto compaction at revision {revision}\b") is null)
            {
                log.Violation($"{member} delivered revision {revision} without its previous value");
            }
        }
    }

    private async Task<long> CompactedAsync(ChaosClient client, int member)
    {
        HashKVResponse? hash = (await client.AskAsync("hash", member, EtcdMethods.HashKV, new HashKVRequest())).Value;
        long compacted = hash?.CompactRevision ?? 0;
        CheckAge(client.NameOf(member), compacted);
        return compacted;
    }

    private void CheckAge(string member, long compacted)
    {
        long now = Stopwatch.GetTimestamp();
        bool IsKept(Write write) => Stopwatch.GetElapsedTime(write.StartedAt, now) < retention - ClockError;
        if (log.Writes.FirstOrDefault(write => write.Revision > 0 && write.Revision <= compacted && IsKept(write))
            is { } young)
        {
            log.Violation($"at {member}, revision {compacted} {TooEarly} of {retention.TotalSeconds} s: {young}");
        }
    }
}
