using System.Text.RegularExpressions;

namespace ActorEtcd.Specs.Simulation.Cluster;

/// <summary>The invariant that must catch each planted bug. Another violation may be a fault of the planting.</summary>
internal static class SimFindings
{
    public static bool Shows(SimRun run, SimBug bug) => Regex.IsMatch(run.Violation ?? string.Empty, PatternOf(bug));

    private static string PatternOf(SimBug bug) => bug switch
    {
        SimBug.VoteForgotten => @"voted for \w+ and \w+ in term|the vote for .* before it was durable",
        SimBug.OlderTermCommitted => "without the committed entry",
        SimBug.AckBeforeFlush => "before it was durable|but the disk has|not on a majority of disks",
        SimBug.TruncationBelowCommit => "is beyond the last entry|not on a majority of disks",
        SimBug.StaleReadIndex or SimBug.ReadWithoutRound or SimBug.ReadIgnoresAnnouncements
            => "(linearizable read|v2 get).* was due",
        SimBug.LeaseExpiredByDeposed => "leader that was deposed",
        SimBug.UnstoredAnnounced => "not on a majority of disks",
        SimBug.RevokeAnnounced => "ended at .* and was renewed",
        SimBug.WatchBatchSplit => "events of revision",
        SimBug.AppliedTwice => "another member",
        SimBug.WatchEventLost => "but not that revision",
        SimBug.VoteNotFlushed => "voted .* and restarted",
        SimBug.LeaseRestarted => "the failover added",
        SimBug.RenewalForgotten or SimBug.LeaseCheckpointKept => "although it was granted or renewed",
        SimBug.AlarmForgotten => "took effect .* an alarm for space",
        SimBug.AuthRevisionIgnored => "took effect .* users and roles are at",
        SimBug.V2ClockOfMember => "v2 .* another member",
        SimBug.RetriedEarly => "is committed a second time",
        SimBug.CallerForgotten => "after its caller left",
        SimBug.ServedDuringReplay or SimBug.ServedBeforeOwnTail => "although it had durably committed",
        SimBug.ServedAfterTimer or SimBug.ServedDuringRecovery => "without the data and users",
        SimBug.AnyProcessAdmitted => "has all its data but is in log recovery",
        SimBug.CheckOutlivesList => "passed the strict check",
        SimBug.ResponsesIgnored => "both lead in term|without the committed entry|differs from another member's",
        SimBug.CallersIgnored
            => "both lead in term|without the committed entry|differs from another member's|without the data and users",
        SimBug.WindowIgnored => @"memory: member \d holds",
        SimBug.WalReadWhole => @"memory: member \d starts with",
        SimBug.ClosedBeforeTransfer => "closes its listeners while it leads",
        SimBug.NodeStoppedBeforeDrain => "has stopped its node (before its clients|under a client)",
        SimBug.BackupStoppedBeforeDrain => "while it can still acknowledge writes",
        SimBug.ReleasedBeforeJournal => "while its WAL is open",
        SimBug.WokenTwice => @"the mailbox of \S+/watch/\d+ holds",
        SimBug.MailboxFlooded => @"the mailbox of \S+/watch holds \d+ times ExpireCache",
        _ => throw new ArgumentOutOfRangeException(nameof(bug), bug, "name the invariant that catches this bug"),
    };
}
