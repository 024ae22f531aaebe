using static ActorEtcd.Host.Tools.Init.NextSteps;

namespace ActorEtcd.Host.Tools.Init;

/// <summary>The printed commands that bring changes of the members' folders to their running hosts.</summary>
internal static class HostCommands
{
    /// <summary>Precedes a command that must not run unless <see cref="CheckFolder"/> has passed.</summary>
    public const string IfCurrent = "${current:?} && ";

    public const string Bundles = "cas";
    public const string Keys = "keys";
    public const string LedgerOnly = "ledger";
    public const string WholeFolder = "all";
    public const string EditInPlace = "sed -i --follow-symlinks";

    private const string Statements = "revocations";
    private const string Install = "actor-etcd init install";
    private const string Then = " &&\n    ";

    /// <summary>A host that is down does not hold up the others.</summary>
    public static string CopyKeys(IEnumerable<MemberFolder> members)
        => Lines(members.Select(static member => Copy(member, $"{Keys},{Statements}")));

    /// <summary>
    /// Also outdates the copies that lack a new host, which their rotations would skip. A host that is down, for which
    /// ssh returns 255, is left out: the new one learns of revocations and retired CAs from the members.
    /// </summary>
    public static string CheckFolder(IEnumerable<MemberFolder> members) => Lines([
        "current=true",
        .. members.Select(static member => $"{Copy(member, LedgerOnly)} || [ $? = 255 ] || current=false"),
    ]);

    /// <summary>No host gets a round's files before all have those of the round before.</summary>
    public static string CopyInRounds(MemberFolder[] members, params string[] rounds)
    {
        // The statement that retires a CA spreads by itself, so it waits until every host has its new keys.
        var parts = $"{string.Join(' ', rounds)},{Statements}";
        return Lines([
            $"(for parts in {parts}; do",
            .. members.Select(static member => $"  {Copy(member, "$parts")} || exit"),
            "done; echo Every member has the files.) || ! echo STOPPED. Repeat this step before you go on.",
        ]);
    }

    public static string CopyLists(IEnumerable<MemberFolder> members, string guard)
        => Lines(members.Select(member => guard + Copy(member, $"lists,{Statements}")));

    public static string Restart(IEnumerable<MemberFolder> members, string guard)
        => Lines(members.GroupBy(static member => member.Cluster).Select(cluster => guard + RestartCluster(cluster)));

    public static string CopyPeerList(MemberFolder[] members)
    {
        var peers = members[0].Setting("INITIAL_CLUSTER");
        var edit = $"/^ETCD_INITIAL_CLUSTER=/s|=.*|=\"{peers}\"|; /^ETCD_INITIAL_CLUSTER_STATE=/s/new/existing/";
        return $"""
            for host in {string.Join(' ', members.Select(static member => member.Member.Host))}; do
                  echo {Quote(edit)} |
                    ssh root@$host {EditInPlace} -f - /etc/etcd/etcd.conf
                done
            """;
    }

    public static string Copy(string folder, string host, string parts, string receiver)
        => $"actor-etcd init pack {Quote(folder)} {host} {parts} | ssh root@{host} {receiver}";

    private static string RestartCluster(IGrouping<string, MemberFolder> cluster)
    {
        // Fewer members are never safe to stop.
        var toleratesStop = cluster.Count() >= (cluster.All(PlannedArbiter.IsSetIn) ? 2 : 3);
        var restarts = cluster.Select(member =>
            (toleratesStop ? $"  etcdctl member safe-to-stop {member.Name} --wait 5m && " : "  ")
            + $"ssh root@{member.Member.Host} systemctl restart actor-etcd");
        return $"({string.Join(Then, restarts.Prepend(AsRootOf(cluster.Key)))})";
    }

    private static string Copy(MemberFolder member, string parts)
        => Copy(member.Location, member.Member.Host, parts, Install);
}
