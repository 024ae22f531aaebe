using System.Diagnostics;
using ActorEtcd.Host.Backup.Format;
using ActorEtcd.Host.Backup.Reading;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Tools.Output;
using ActorEtcd.Host.Tools.Restore;
using ActorEtcd.Store;
using Google.Protobuf;

namespace ActorEtcd.Host.Tools.Utl.Backup;

/// <summary><c>backup verify</c>: of every timeline, unless <c>--timeline</c> or the cluster at <c>--endpoints</c> selects one.</summary>
internal static class BackupVerifyCommand
{
    private const int AttemptsMax = 3;

    public static async Task<int> RunAsync(BackupInvocation invocation)
    {
        UtlOutput.Check(invocation.Flags.Text("write-out"));
        var scratch = invocation.ScratchParent();
        await using var client = invocation.Flags.IsGiven("endpoints") ? await invocation.ConnectAsync() : null;
        var cluster = client is null ? null : await AskClusterAsync(invocation, client);
        var catalog = await invocation.ReadCatalogAsync();
        var isNamed = invocation.Flags.IsGiven("timeline");
        List<Verdict> verdicts = [];
        if (cluster is not null && !isNamed && catalog.Timelines.Any(cluster.Owner.Owns))
        {
            verdicts = await VerifyOwnAsync(invocation, scratch, cluster);

            // The cluster's earlier states may be in a directory that it has left.
            foreach (var problem in catalog.Problems.Where(problem => !verdicts.Exists(verdict => TimelineChoice.Concerns(problem, verdict.Timeline))))
            {
                invocation.Progress.Warn(problem.ToString());
            }
        }
        else
        {
            foreach (var listed in cluster is not null || isNamed ? [TimelineChoice.Of(invocation, catalog, cluster?.Owner)] : catalog.Timelines)
            {
                var timeline = cluster is null ? listed : await TimelineChoice.AwaitAsync(invocation, listed, cluster.IsReachedBy);
                verdicts.Add(await VerifyAsync(invocation, timeline, scratch, cluster));
            }
        }

        verdicts.ForEach(verdict => TimelineChoice.WarnOfGapBefore(invocation, catalog, verdict.Timeline));

        // A cluster's check also reports a copy that has begun a timeline beside its own.
        var verified = verdicts.ConvertAll(static verdict => verdict.Timeline);
        var offshoots = catalog.Timelines.Where(other => cluster is not null
            && verified.Exists(own => other.Incident?.Other == own.Slices[^1].Run.Timeline)).ToList();

        // What a copy took for a rollback is none if this cluster has carried on, and its backup is sound.
        var disproved = offshoots.FindAll(other => other.Incident is { Kind: IncidentKind.Reverted } incident
            && verified.Exists(own => own.Id == incident.Other && own.End.Revision > incident.OtherRevision));
        var current = disproved.Count == 0 ? catalog : await invocation.ReadCatalogAsync();
        (await BackupIncidents.OpenAsync(invocation, current, disproved)).ForEach(invocation.Progress.Warn);
        offshoots.RemoveAll(disproved.Contains);
        string[] failures =
        [
            .. catalog.Problems
                .Where(problem => (cluster is null && !isNamed) || verdicts.Any(verdict => TimelineChoice.Concerns(problem, verdict.Timeline)))
                .Select(static problem => problem.ToString()),
            .. verdicts.SelectMany(static verdict => verdict.Failures.Select(failure => $"timeline {verdict.Timeline.Id}: {failure}")),
            .. await BackupIncidents.OpenAsync(invocation, catalog, verified.UnionBy(offshoots, static one => one.Id)),
        ];
        failures.SkipLast(1).ToList().ForEach(failure => invocation.Progress.Say($"Error: {failure}"));
        return failures is [.., var last] ? throw new CtlException(CtlExit.Error, last) : CtlExit.Success;
    }

    private static async Task<ClusterState> AskClusterAsync(BackupInvocation invocation, ClusterClient client)
    {
        // First, so that a timeline which reaches the hash has mostly passed them.
        var facts = await ClusterFacts.ReadAsync(client, invocation.CommandTimeout, invocation.Progress);

        // Hashing reads the whole store, so the timeout for short commands applies only when it is given.
        var hash = await client.CallAsync(
            EtcdMethods.HashKV, new HashKVRequest(), invocation.Flags.IsGiven("command-timeout") ? invocation.CommandTimeout : null, isRead: true);
        var owner = await TimelineOwner.OfAsync(client, invocation.CommandTimeout);
        return new ClusterState(client, owner, new KvHash(hash.Hash, hash.CompactRevision, hash.Header.Revision), facts);
    }

    // Wiped, cloned and restored clusters share their id. The running one's timeline is not ahead of it, and holds its state.
    private static async Task<List<Verdict>> VerifyOwnAsync(BackupInvocation invocation, string scratch, ClusterState cluster)
    {
        List<Verdict> verdicts = [];
        for (var (start, isWaiting) = (Stopwatch.GetTimestamp(), true); ; isWaiting = await invocation.PauseAsync(start))
        {
            var catalog = await invocation.ReadCatalogAsync();
            var revision = await PresentRevisionAsync(invocation, cluster.Client);
            BackupTimeline[] possible =
            [
                .. catalog.Timelines.Where(timeline => cluster.Owner.Owns(timeline) && timeline.End.Revision <= revision)
                    .ExceptBy(verdicts.Select(static verdict => verdict.Timeline.Id), static timeline => timeline.Id),
            ];
            BackupTimeline[] due = [.. possible.Where(timeline => isWaiting ? cluster.IsReachedBy(timeline) : timeline.End.Revision >= cluster.Hash.HashRevision)];

            // If none catches up, the most recently written one shows how far the backup has come.
            foreach (var timeline in isWaiting || due.Length > 0 ? due : possible.Take(1))
            {
                verdicts.Add(await VerifyAsync(invocation, timeline, scratch, cluster));
            }

            if (verdicts.FindAll(static verdict => verdict.HoldsCluster) is [_, ..] own)
            {
                return own;
            }

            if (!isWaiting)
            {
                return verdicts.Count > 0 ? verdicts : throw new CtlException(
                    CtlExit.Error,
                    $"every timeline with the running cluster's id is beyond its revision, {revision}, so the cluster "
                    + "was reverted, or they are another cluster's; check this one's --backup-url and its log");
            }
        }
    }

    private static async Task<long> PresentRevisionAsync(BackupInvocation invocation, ClusterClient client)
    {
        try
        {
            var probe = new RangeRequest { Key = ByteString.CopyFromUtf8("/"), CountOnly = true };
            return (await client.CallAsync(EtcdMethods.Range, probe, invocation.CommandTimeout, isRead: true)).Header.Revision;
        }
        catch (ClientRpcException)
        {
            // A member without a quorum may be behind its own backup.
            return long.MaxValue;
        }
    }

    private static async Task<Verdict> VerifyAsync(BackupInvocation invocation, BackupTimeline timeline, string scratch, ClusterState? cluster)
    {
        var id = timeline.Id;
        var revision = cluster?.Hash.HashRevision;
        for (var attempt = 1; ; attempt++)
        {
            var verification = new TimelineVerification(invocation.Archive, scratch, cluster?.Hash, cluster?.Facts, invocation.Progress);
            await verification.RunAsync(timeline, invocation.Interrupted);
            if (verification is { Failures: [], Restored: { } point })
            {
                invocation.Progress.Say($"timeline {id} is intact{(cluster is null ? "" : $", and {cluster.Comparison}")}");
                UtlField[] fields =
                [
                    new("timeline", "Timeline", "timeline", id),
                    new("time", "Time", "time", TimeText.Of(point.Time)),
                    .. KvHashOfFile.Fields(verification.Hash),
                ];
                invocation.Console.Out.Write(UtlOutput.Format(invocation.Flags.Text("write-out"), fields, drawsBoxes: true));
                return new Verdict(timeline, [], verification.HoldsCluster);
            }

            // Neither is a fault of the backup: the cluster deletes expired objects while they are being read, and a compaction or a
            // change of users, leases or alarms after its last write may not have been uploaded yet.
            var verified = timeline;
            var lacksTail = verification.Failures.Count == 1 && (verification.LacksFacts || (!verification.HasMetCluster && verified.End.Revision == revision));
            timeline = (await invocation.ReadCatalogAsync()).Timelines.FirstOrDefault(one => one.Id == id) ?? verified;
            timeline = lacksTail ? await TimelineChoice.AwaitAsync(invocation, timeline, current => current.End.Index > verified.End.Index) : timeline;
            var hasExpired = timeline.Slices[0].Run.Start.Index > verified.Slices[0].Run.Start.Index;
            if (attempt == AttemptsMax || !(hasExpired || (lacksTail && timeline.End.Index > verified.End.Index)))
            {
                return new Verdict(verified, verification.Failures, verification.HoldsCluster);
            }

            invocation.Progress.Say("the cluster has changed the backup meanwhile; starting again");
        }
    }

    private sealed record ClusterState(ClusterClient Client, TimelineOwner Owner, KvHash Hash, ClusterFacts Facts)
    {
        public string Comparison => $"equals the cluster at revision {Hash.HashRevision} in: {string.Join(", ", Facts.Known.Select(static fact => fact.Name).Prepend("v3 keys"))}. "
            + $"Not compared: {string.Join(", ", Facts.Unknown)}";

        public bool IsReachedBy(BackupTimeline timeline) => timeline.Ranges.LastOrDefault()?.Last.Revision >= Hash.HashRevision;
    }

    private sealed record Verdict(BackupTimeline Timeline, IReadOnlyList<string> Failures, bool HoldsCluster);
}
