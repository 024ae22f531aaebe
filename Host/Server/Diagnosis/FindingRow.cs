using ActorEtcd.Host.Member.Transport;
using ActorEtcd.Problems;

namespace ActorEtcd.Host.Server.Diagnosis;

/// <summary>The catalogue's row for a finding. Its texts are Markdown, as those of a <see cref="Problem"/>.</summary>
/// <param name="InEtcd">Replaces a remedy whose commands etcd lacks.</param>
internal sealed record FindingRow(Cause Cause, string Meaning, string Remedy, string? InEtcd = null)
{
    private const string CheckNetwork =
        "Check the network, the firewall and the MTU between the peer URLs, and [the "
        + "logs](log-messages.md#peers-and-connections)";

    private const string Renew =
        "[Renew it](../operating/certificates.md#renew-the-certificates), or [rotate a "
        + "CA](../operating/certificates.md#revoke-a-key-or-rotate-the-cas)";

    private const string Compact =
        "If `--auto-compaction-retention` is 0, [compact the history](../operating/space.md#free-space) and set a "
        + "retention. If too little is free, raise";

    private const string DeleteLast = "Delete keys only if nothing else helps";

    private const string KeepData =
        "Delete no data directory until you have [chosen a history](../operating/recovery.md#choose-a-history)";

    private const string ChangeUrl = "[change the URL](../operating/cluster.md#other-changes)";
    private const string IfLost = "If its machine is lost, [replace it](../operating/cluster.md#replace-a-dead-member)";
    private const string FindCause = "(../operating/sick-members.md#find-the-cause)";
    private const string FasterDisk = $"Give it a [faster or a dedicated disk]{FindCause}";

    private const string IfMoved =
        "If the addresses have changed for good, stop all members, and give their data directories and new addresses "
        + "to [`actor-etcd recover`](../operating/restore.md#recover-from-a-lost-quorum)";

    private const string RenewInEtcd =
        "Renew it with the tool that issued it, and check with `etcdctl endpoint health`";

    private const string FindLoadInEtcd =
        "Look for `took too long` in the log, and for a slow disk or a lack of CPU. Check with `etcdctl endpoint "
        + "health --cluster`";

    public static FindingRow UnrelatedEndpoint { get; } = new(Cause.OtherCluster,
        "The endpoint has nothing in common with this cluster",
        "Compare the endpoints with `etcdctl endpoint status -w json`");

    public static FindingRow OtherClusterId { get; } = new(Cause.OtherCluster,
        "The endpoint has the id of a member, but another cluster id",
        $"The members were restored from different snapshots, or began with different `--initial-cluster`. {KeepData}");

    public static FindingRow NotJoined { get; } = new(Cause.Unreachable,
        "The member was added, and has never run",
        "[Start it](../operating/cluster.md#add-a-member) with `--initial-cluster-state existing`. If the others have "
            + "a quorum, you can remove it instead");

    public static FindingRow AcceptsNothing { get; } = new(Cause.Unreachable,
        "The member's open links work, but no new connection to its client URL or its peer URL does",
        "Look for `too many open files` [in its log](log-messages.md), and check its firewall and advertised URLs");

    public static FindingRow DeadEndpoint { get; } = new(Cause.Unreachable,
        "All members respond, but an endpoint that you gave does not",
        "Take it out of the clients' endpoints unless `etcdctl member list` has it, or repair the balancer there");

    public static FindingRow UnaskedQuorum { get; } = new(Cause.Unknown,
        "The members that respond have no quorum, but those that were not asked are enough for one",
        "Change nothing before you have [asked all members](diagnose.md#what-it-asks)");

    public static FindingRow QuorumApart { get; } = new(Cause.NoQuorum,
        "Enough voters run, but they elect no leader",
        $"Enough voters run, so keep their data directories, and repair what keeps them apart. {IfMoved}",
        InEtcd: "Enough voters run, so keep their data directories, and repair what keeps them apart");

    public static FindingRow MovedQuorum { get; } = new(Cause.PeerFlags,
        "The other voters are no quorum",
        $"Start the members with the listed addresses and schemes again. {IfMoved}");

    public static FindingRow LostQuorum { get; } = new(Cause.Recovering,
        "A quorum runs on older copies or has lost its data, so the cluster waits for you",
        HistoryProblems.LostQuorum("").Remedy);

    public static FindingRow SlowLeader { get; } = new(Cause.SlowLink,
        "The same for all links of the leader",
        $"Check the leader's [network and CPU]{FindCause}, or run `etcdctl move-leader`");

    public static FindingRow Timeouts { get; } = new(Cause.Failures,
        "That error is a timeout",
        $"The calls take longer than their clients wait. [Find the cause]{FindCause}, or raise their timeout");

    public static FindingRow Exited { get; } = new(Cause.Unreachable,
        "Its host is up but refuses connections, so the process has probably exited",
        "Run `journalctl -u actor-etcd` there, or `kubectl logs -p POD`. [Look up the last lines](log-messages.md), "
            + "keep its data, and start it",
        InEtcd: "Run `journalctl -u etcd` there, or `kubectl logs -p POD`, and read the last lines. Keep its data, "
            + "start it, and check with `etcdctl endpoint health`");

    public static FindingRow HostSilent { get; } = new(Cause.Unreachable,
        "Nothing answers at its address, so its host is down or cut off, or the process is frozen",
        $"Check the host, its address and its firewall, and whether the process runs. {IfLost}");

    public static FindingRow ClientPortClosed { get; } = new(Cause.Unknown,
        "Nothing listens at that URL",
        "Compare its `--listen-client-urls` with [the endpoint](diagnose.md#what-it-asks), and look for a firewall");

    public static FindingRow ClientPortSilent { get; } = new(Cause.Unknown,
        "Connections to that URL are not refused, but get no answer",
        "Look for a firewall that drops packets or for `too many open files` [in its log](log-messages.md)");

    public static FindingRow RejectedDial { get; } = new(Cause.CutOff,
        "Handshakes reach a peer URL, and are rejected there",
        "Look for `rejected connection on peer endpoint` in [the logs](log-messages.md), which names the reason");

    /// <summary>The kinds of failed dials, the most telling first. A timeout tells nothing.</summary>
    public static IReadOnlyList<(string[] Signs, FindingRow Row)> FailedDials { get; } =
    [
        ([PeerDialer.LookupFailed], new(Cause.CutOff,
            "The name in a peer URL does not resolve",
            "Repair DNS or the hosts file on the members' hosts, and restart no member before that")),
        (["expects TLS", "tls: ", "x509: "], new(Cause.CutOff,
            "The dial of a peer URL fails at TLS",
            "Compare the scheme in `etcdctl member list` with `--listen-peer-urls`, and check [the "
                + "certificates](../operating/certificates.md#tls-between-members)")),
        (["No route to host", "Network is unreachable"], new(Cause.CutOff,
            "There is no route to a peer URL",
            $"Check that the host still has that address, and the routes. With a quorum, you can {ChangeUrl}")),
        (["Connection refused"], new(Cause.CutOff,
            "A peer URL refuses connections",
            "Compare the address in `etcdctl member list` with `--listen-peer-urls`, and look for a firewall")),
    ];

    /// <summary>The first row of a cause is its usual one.</summary>
    public static IReadOnlyList<FindingRow> All { get; } =
    [
        new(Cause.SplitBrain,
            "Members with one cluster id have different member lists and a quorum each. It is then the only finding",
            $"Stop the clients. Remove no member. {KeepData}"),
        new(Cause.CertificateExpired, "A member's certificate or peer CA has expired, or your own certificate",
            Renew, RenewInEtcd),
        new(Cause.NoResponse, "No member responds",
            "Check the endpoints and their scheme. If the members exit, [look up their last lines](log-messages.md)"),
        new(Cause.Handshake, "An endpoint runs, but refuses your certificate or protocol, or you refuse its",
            "Check the scheme, `--cacert`, `--cert`, `--key` and this host's clock. If other clients fail too, check "
                + "[the member's certificate](../operating/certificates.md#certificate-verification)"),
        new(Cause.Proxy, "The endpoints are proxies or balancers, and the members are out of reach",
            "Give the [client URLs of the members](diagnose.md#what-it-asks) with `--endpoints`"),
        new(Cause.PeerFlags, "Peers do not reach a member whose flags disagree with its peer URL in the member list",
            $"Flags do not change the list. Give the member the listed address and scheme again, or {ChangeUrl}"),
        new(Cause.PeerCertificate, "New connections between members fail their TLS handshake. Open ones may still work",
            "Correct the [peer certificate or CA](../operating/certificates.md#tls-between-members) that the error "
                + "names, and restart no member before that"),
        new(Cause.OtherCluster, "An endpoint serves another cluster, or is a second process with a member's id",
            $"Keep clients away from it. It was emptied, removed, copied or forced. {KeepData}"),
        new(Cause.Unreachable, "A member does not respond, and no peer with a leader reaches it",
            $"Read its log, and start it. {IfLost}"),
        new(Cause.FullDisk, "A member's volume is full",
            "See with `du` whether other files fill the volume, and remove those. Never remove files of the data "
                + $"directory. {ResourceProblems.FreeSpace}"),
        new(Cause.StalledDisk, "A member's disk hangs", ResourceProblems.CheckDisk),
        new(Cause.Throttled, "Calls are slow, and a CPU limit stopped a member for a fifth of the time, in 3 seconds",
            $"Raise or remove [its CPU limit]{FindCause}, or lower its load"),
        new(Cause.SlowDisk, "A member's fsyncs are slow", FasterDisk),
        new(Cause.Backlog, "Two thirds of a member's window wait for a stage",
            "For `wal` and `checkpoint`, give it a faster disk, and for `apply` more CPU. Or [write "
                + "less](../operating/sick-members.md#a-member-that-cannot-keep-up)"),
        new(Cause.CutOff, "A running member has lost all its links", CheckNetwork),
        new(Cause.LinkDown, "A running member has lost one link", CheckNetwork),
        new(Cause.SlowLink, "A link that has been fast delays the leader's heartbeats",
            $"Look for [packet loss or a lack of CPU]{FindCause}"),
        new(Cause.Arbiter,
            "A member of a [pair](../operating/arbiter.md) cannot use the arbiter, or has another setting",
            "Take the [step for its reason](log-messages.md#a-pair)"),
        new(Cause.Recovering, "A member is recovering its log",
            "Keep all other voters running [meanwhile](log-messages.md#corrupt-data)"),
        new(Cause.NoQuorum,
            "No member that responds has a leader with a quorum, and those that were not asked are too few for one",
            $"Start or reconnect the voters. If a quorum is gone for good, {Remedies.Recover}",
            InEtcd: "Start or reconnect the voters. If a quorum is gone for good, keep the data directories, and "
                + "follow etcd's guide to disaster recovery"),
        new(Cause.WritesStalled, "Proposals wait, and none is committed",
            "Check the [disks of all members](../operating/sick-members.md#a-hung-disk)"),
        new(Cause.NoDiskSpace, "A disk that the quorum needs is full", ResourceProblems.FreeSpace),
        new(Cause.Corrupt, "The `CORRUPT` alarm is active",
            "Find out whose data is right before you [disarm it](../operating/recovery.md#alarms)",
            InEtcd: "Compare `etcdctl endpoint hashkv --cluster`, and replace the member that differs before you "
                + "disarm the alarm"),
        new(Cause.Fenced, "A standby has fenced the cluster",
            "Do not disarm it, or both clusters may accept writes. Run `etcdctl standby status` at the standby"),
        new(Cause.Quota, "More than 80% of the storage quota is used",
            $"{Compact} `--quota-backend-bytes`. {DeleteLast}",
            InEtcd: "Run `etcdctl defrag` at one member at a time. If that frees too little, compact and repeat "
                + $"it, or raise `--quota-backend-bytes`. {DeleteLast}"),
        new(Cause.MemoryQuota, "The same for the memory quota",
            $"{Compact} the [memory limit](../operating/sizing.md#the-memory-quota). {DeleteLast}"),
        new(Cause.PrefixQuota, "The same for a [prefix quota](../operating/quotas.md)",
            "Find the prefix with `etcdctl quota list`"),
        new(Cause.OpenFiles,
            "The same for the limit of open files, or a member has failed to accept a connection for lack of them",
            "Look for a client that leaks connections, or raise [the limit](limits.md#client-budgets)"),
        new(Cause.NoSpace, "The `NOSPACE` alarm is active",
            "The alarm clears by itself below 90% of [both quotas](../operating/space.md#free-space)",
            InEtcd: "Compact, run `etcdctl defrag` at one member at a time, and then `etcdctl alarm disarm`"),
        new(Cause.NoLeader, "A member reaches no leader",
            "Check [its peers](../operating/sick-members.md#a-member-that-cannot-serve) and the network between them"),
        new(Cause.Lagging, "A member has not applied what was committed a second before",
            "[If this lasts](../operating/sick-members.md#a-member-that-cannot-serve), check its disk, its CPU, and "
                + "the bandwidth and MTU of its link to the leader"),
        new(Cause.PeerUrl,
            "A member runs, but new calls to its peer URL get no response. The links that it opens may still work",
            $"Check that the URL leads the other members to its `--listen-peer-urls`. If not, {ChangeUrl}"),
        new(Cause.NotReady, "`safe-to-stop` finds a member unready for another reason than a recent start",
            "If this lasts, [look up the lines of its log](log-messages.md)"),
        new(Cause.Pair, "A [pair](../operating/arbiter.md) is alone or unprotected",
            "Take the [step for its reason](log-messages.md#a-pair)"),
        new(Cause.NoTolerance, "The next failure of a voter would cost the quorum",
            "Stop no member until `etcdctl member safe-to-stop NAME --wait 60s` allows it",
            InEtcd: "Stop no member until `etcdctl endpoint health --cluster` passes for all"),
        new(Cause.Restarted, "A server has started after a crash or a kill",
            "Read the end of its [previous log](log-messages.md), and look for a kill by the kernel or a probe"),
        new(Cause.RestartLoop, "A server has started after its fourth orderly stop within 20 minutes",
            "Find what stops it, with `kubectl describe pod POD` or `journalctl -u actor-etcd`. A liveness probe "
                + "should ask [`/livez`](../operating/monitoring.md#check-it-now)"),
        new(Cause.SlowFsyncs, "Calls are slow, and an fsync took over 200 ms, in 2 seconds", FasterDisk),
        new(Cause.Load, "Calls are slow, and a member had many logins, calls, events, bytes or scans, in 3 seconds",
            "Find the client with [`etcdctl top --cluster`](../operating/space.md#usage-by-prefix-and-by-client). Have "
                + "it reuse its token, read in pages or call less, or give the member more CPU"),
        new(Cause.Paused,
            "A process keeps pausing for long or while calls are slow, or the leader does for 40% of the time",
            $"Look for a [CPU limit, swapping or a paused machine]{FindCause}"),
        new(Cause.Flapping, "A member has lost the same peer 3 times",
            $"Check whether that peer restarts, and [the link to it]{FindCause}"),
        new(Cause.Refusals, "A member has refused a connection, watcher, lease or other call at a limit",
            "Find the client in the log or with `etcdctl top --cluster`. Stop its leak or flood, or raise [the "
                + "limit](limits.md)",
            InEtcd: FindLoadInEtcd),
        new(Cause.Errors, "A member has logged an error", "[Look it up](log-messages.md)"),
        new(Cause.LostLog, "An output of the log is full, or nothing reads it",
            "Check the collector that reads the member's output, or the volume of [its log](log-messages.md)"),
        new(Cause.Outage, "A member has a leader again, but had none in 5 seconds",
            "Check the peers that [its log](log-messages.md#peers-and-connections) names as lost, and the network"),
        new(Cause.Elections, "The leader has changed 3 times",
            $"Look for [restarts, pauses, slow disks or packet loss]{FindCause}"),
        new(Cause.NoReads, "Linearizable reads fail at a quorum and work nowhere, although there is a leader",
            "Check the disks, the CPU and the links of all members, and [their logs](log-messages.md)"),
        new(Cause.ReadFails, "They fail at one member or proxy",
            "Check its disk, its CPU and its link to the leader, and [its log](log-messages.md)"),
        new(Cause.Failures, "[Calls keep failing](#calls-that-keep-failing) with one error, in 3 seconds",
            "Look up [the error](../operating/recovery.md#client-errors)"),
        new(Cause.Slow,
            "The read or most calls of a method take over 250 ms, or a tenth of them keep taking over 200 ms",
            $"Look for expensive requests with `etcdctl top --cluster`, and for [other causes]{FindCause}",
            InEtcd: FindLoadInEtcd),
        new(Cause.LostLeases, "A lease has expired with its keys, while the stream that had renewed it was open",
            "Find out why the client stopped renewing, or give its leases a [longer TTL](diagnose.md#notes)"),
        new(Cause.IdleTimeout,
            "Twice, a host's streams ended with their connection after just as long a silence as the time before",
            "Raise the idle timeout of the balancer, or give the client [keepalive pings](diagnose.md#notes)"),
        new(Cause.ClientUrl, "A member advertises only client URLs that are dead, local or for peers",
            "[Restart it](../operating/cluster.md#rolling-restart) with `--advertise-client-urls` that its clients "
                + "can reach"),
        new(Cause.Unknown, "A member that may run was not asked, or responded only in part",
            "Give the client URLs of [all members](diagnose.md#what-it-asks) with `--endpoints`, and check the "
                + "credentials and the network from here"),
        new(Cause.StandbyDiverged, "A standby has stopped following",
            "[Save a snapshot of it](../operating/standby.md#if-the-standby-diverges) first"),
        new(Cause.StandbyLoading, "A standby has not finished its first copy",
            "Run `etcdctl standby status`, which shows the progress or the problem"),
        new(Cause.StandbyPromoting, "A standby has not finished its promotion",
            "[Finish or abort it](../operating/promotion.md#if-a-promotion-fails)"),
        new(Cause.StandbyBehind, "A standby is over a minute behind", "Run `etcdctl standby status`"),
        new(Cause.BackupIncident, "The backup has an open incident",
            "[Find out which](../operating/continuous-backup.md#resolve-an-incident)"),
        new(Cause.BackupBehind, "The backup is over a minute behind, or over 10 s after a failed upload",
            "The log of the member that uploads [says why](../operating/continuous-backup.md#monitor)"),
        new(Cause.BackupMissing, "Only some voters have a backup URL",
            "Restart it with [their `--backup-url`](../operating/continuous-backup.md#set-up)"),
        new(Cause.AuthFile, "A member's auth file or password file is unusable or not in force",
            "Take [the step](../operating/security.md#members-with-different-files) that its log names"),
        new(Cause.CertificateExpiring, "A certificate of a member, or your own, expires within three weeks",
            Renew, RenewInEtcd),
        new(Cause.Clock, "A member's clock is over 30 s from yours",
            "Synchronize the clocks. [Certificates](../operating/certificates.md) and tokens depend on them"),
        new(Cause.NoFsync, "A member runs with `--unsafe-no-fsync`",
            "[Restart it](../operating/cluster.md#rolling-restart) without that flag"),
        new(Cause.MixedReleases, "The members run different releases",
            "Finish the [upgrade or the rollback](../operating/upgrade.md)"),
        new(Cause.LargeResponses, "A note: a gRPC client has read a message of over 4 MiB",
            "If the client fails with `ResourceExhausted`, raise [its limit](diagnose.md#notes), or have it read less"),
        new(Cause.AbandonedLeases, "A note: a lease that had been renewed has expired with its keys",
            "That is ordinary if the client has ended. Otherwise see why it [stopped renewing](diagnose.md#notes)"),
        new(Cause.LockWaits, "A note: a client has left `Lock` or `Campaign` after over a second, in 3 seconds",
            "That is ordinary while another holds it. Find that one with `etcdctl get --prefix NAME/ --sort-by CREATE "
                + "--limit 1`"),
        new(Cause.Rejections, "A note: a member has rejected handshakes of clients or peers in 5 seconds",
            "That is ordinary for a balancer's check. The log names [the "
                + "caller](log-messages.md#peers-and-connections)"),
        new(Cause.RareFailures, "A note: calls keep failing, but in fewer than 3 seconds",
            "If a client still fails, look up [the error](../operating/recovery.md#client-errors)"),
        new(Cause.DeadUrls, "A note: members respond, but none at a client URL that it advertises",
            "That is ordinary behind a tunnel or NAT. Otherwise clients that follow the member list fail, so [restart "
                + "the members](../operating/cluster.md#rolling-restart) with the right `--advertise-client-urls`"),
        UnrelatedEndpoint, OtherClusterId, NotJoined, AcceptsNothing, DeadEndpoint, UnaskedQuorum, QuorumApart,
        MovedQuorum, LostQuorum, SlowLeader, Timeouts, Exited, HostSilent, ClientPortClosed, ClientPortSilent,
        .. FailedDials.Select(static kind => kind.Row), RejectedDial,
    ];

    public static implicit operator FindingRow(Cause cause) => All.First(row => row.Cause == cause);
}
