using ActorEtcd.Client;
using ActorEtcd.Host.Member.Transport;
using ActorEtcd.Members;
using ActorEtcd.Messages;
using ActorEtcd.Raft.Health;

namespace ActorEtcd.Host.Member.Runtime;

/// <content>
/// Readiness: whether the cluster can rely on this member right now. Each check makes a linearizable read, which proves that the member
/// reaches a leader with a quorum and has applied everything committed before the check. No cached state can be that fresh.
/// </content>
internal sealed partial class MemberLaunch
{
    /// <summary>Election timeouts for which a member must have served, so that one in a crash loop does not count.</summary>
    private const int StableTimeouts = 3;

    private static readonly TimeSpan CatchUpTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan DurabilityPollInterval = TimeSpan.FromMilliseconds(5);

    // Longer than CatchUpTimeout, so that a lagging peer has time to say so.
    private static readonly TimeSpan PeerReadinessTimeout = TimeSpan.FromSeconds(2);

    private readonly TimeProvider _time = TimeProvider.System;

    /// <summary>When the node began to serve; 0 until then.</summary>
    private long _servingSince;

    public async Task<MemberReadiness> ReadinessAsync()
    {
        var self = member.Start.Self;
        var pair = PairReadinessAsync();

        // The second look covers a stop or a recovery that began during the read.
        var problem = LocalProblem() ?? await ConfirmCaughtUpAsync(_node!).ConfigureAwait(false) ?? LocalProblem();
        var peers = _node?.Settings.Reachability.Current.Where(static peer => peer.Value.IsReachable) ?? [];
        var warning = _node is { } node ? WarningOf(node) : string.Empty;
        return new MemberReadiness(self.Value, problem ?? string.Empty, [.. peers.Select(static peer => peer.Key.Value)], warning)
        {
            Pair = await pair.ConfigureAwait(false),
        };
    }

    // An alarm leaves a member ready, because raising a quota takes a rolling restart.
    private static string WarningOf(EtcdNode node) => !node.Alarms.IsEmpty ? "refuses puts under an alarm"
        : node.Disk == DiskHealth.Slow ? MemberReadiness.SlowDisk
        : node.MemoryQuota.NeedsOperator ? MemberReadiness.LacksMemory
        : string.Empty;

    private string? LocalProblem()
    {
        var since = Volatile.Read(ref _servingSince);
        return _stopping.IsCancellationRequested ? "is stopping"
            : _node is not { } node ? member.Start.Directory.HasLostLog ? QuorumStanding.Recovering : QuorumStanding.Starting
            : node.Standing.ProblemAt(committed: 0) is { } problem ? problem
            : since == 0 ? QuorumStanding.Starting
            : _time.GetElapsedTime(since) < StableTimeouts * member.Settings.ElectionTimeout ? "has just started"
            : node.Disk == DiskHealth.Stalled ? MemberReadiness.StalledDisk
            : node.Serving.Verdict().Reason.Phrase() is { } outage ? outage
            : node.Settings.Apply.Space.IsFull ? Outage.FullDisk.Phrase()
            : node.Alarms.Any(alarm => alarm.Alarm == AlarmType.Corrupt && alarm.Member == member.Start.Self) ? "has a CORRUPT alarm"
            : null;
    }

    /// <returns>Null if this member has applied and fsynced every entry that was committed before the call; otherwise the problem.</returns>
    private async Task<string?> ConfirmCaughtUpAsync(EtcdNode node)
    {
        const string noLeader = "has no leader";
        if (!node.Status.HasLeader)
        {
            return node.Explain(noLeader);
        }

        using var limit = new CancellationTokenSource(CatchUpTimeout, _time);
        try
        {
            await node.LinearizeAsync(isReserved: true).AsTask().Observed().WaitAsync(limit.Token).ConfigureAwait(false);

            // A member can apply what the others have committed while its own disk is stalled.
            var applied = node.AppliedIndex;
            while (node.Standing.ProblemAt(applied) == QuorumStanding.Lagging)
            {
                await Task.Delay(DurabilityPollInterval, _time, limit.Token).ConfigureAwait(false);
            }

            return null;
        }
        catch (Exception failure) when (failure is EtcdException or OperationCanceledException)
        {
            return node.Status.HasLeader ? QuorumStanding.Lagging : noLeader;
        }
    }

    private Task<MemberReadiness> ReadinessOfAsync(ActorEtcd.Members.Member other) => other.Id == member.Start.Self
        ? ReadinessAsync()
        : new RunningCluster(member.Settings.PeerTls, member.Settings.Startup.SourceAddress).AskReadinessAsync(member.Start.ClusterId, other, PeerReadinessTimeout);

    private ClusterSurvey SurveyOf(EtcdNode node) => new(() => node.Members, () => ConfirmCaughtUpAsync(node), ReadinessOfAsync);

    private Task PromoteLearnersAsync(EtcdNode node)
    {
        if (!member.Settings.AutoPromoteLearners)
        {
            return Task.CompletedTask;
        }

        var promoter = new LearnerPromoter(member.Settings.ElectionTimeout, _time, member.Log)
        {
            Learners = () => node.Status.Leader == member.Start.Self ? node.Members.Members.Values.Where(static other => other.IsLearner) : [],
            Survey = SurveyOf(node).RunAsync,
            Promote = id => node.MemberPromoteAsync(id).AsTask(),
        };
        return promoter.RunAsync(_stopping.Token);
    }
}
