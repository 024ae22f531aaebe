using System.Security.Cryptography.X509Certificates;
using ActorEtcd.Host.Client.Tls;
using static ActorEtcd.Host.Tools.Init.NextSteps;

namespace ActorEtcd.Host.Tools.Init;

/// <summary>The printed commands that bring changes of the members' folders to their running hosts.</summary>
internal static class HostCommands
{
    /// <summary>Precedes a command that must not run unless <see cref="CheckFolder"/> has passed.</summary>
    public const string IfCurrent = "${current:?} && ";

    // Renamed into place, because a member could take half of a bundle or list for all of it.
    private const string Unpack = "cd /etc/etcd && new=$(mktemp -d .new.XXXXXX) && tar -C $new -xf -";
    private const string MoveIntoPlace = "mv $new/* . && rmdir $new";
    private const string Serials = CertificateLedger.SerialsFile;
    private const string Statements = KnownRevocations.FileName;

    private const string RefuseOutdated = $"""
        echo "NOT COPIED: your folder is outdated. Stop here, and give its files to no client or proxy."
                echo "Use its current copy. If that is lost, append"
                ! echo "/etc/etcd/{Serials} of each host to ca/{Serials}, run init again, and then rotate the CAs."
        """;

    // An outdated copy of the folder would replace a host's keys and CAs with ones that the others refuse.
    private const string DefineUpdate = $"""
        update='{Unpack} &&
              if grep -qsvxFf $new/{Serials} {Serials}; then rm -r $new
                {RefuseOutdated}
              else {MoveIntoPlace}; fi'
        """;

    // Replacing a list that only the host knows of would let its certificates in again.
    private const string DefineUse = """
        use='use() { grep -q "^ *$1=" etcd.conf || printf "\n%s\n" "$1=/etc/etcd/$2" >> etcd.conf
              grep "^ *$1=" etcd.conf | tail -n 1 | grep -q "/etc/etcd/$2[^[:alnum:]]*$" ||
                ! echo "NOT REVOKED here. Copy $1 and its file to the folder of this member, and run init again."; }'
        """;

    // With a wrong clock at the workstation, every host would get certificates that nobody accepts.
    private const string DefineValid = """
        valid='valid() { [ $(date +%s) -ge $1 ] && [ $(date +%s) -lt $2 ] && return
              echo "NOT COPIED: the certificates are not valid at $(date), the time of this host."
              ! echo "Stop here, and give them to nobody. Correct the wrong clock, and run init renew."; }'
        """;

    private const string ServerCertificate = "server.pem";
    private const string Then = " &&\n    ";

    public static IReadOnlyList<string> Bundles { get; } = [TrustKind.Client.Bundle, TrustKind.Peer.Bundle];

    public static IReadOnlyList<string> Keys { get; } =
        [ServerCertificate, "server-key.pem", "peer.pem", "peer-key.pem", "standby.pem", "standby-key.pem"];

    /// <summary>A host that is down does not hold up the others.</summary>
    public static string CopyKeys(IEnumerable<MemberFolder> members)
        => Lines([DefineUpdate, DefineValid, .. members.Select(static one => Copy(one, [.. Keys, Statements]))]);

    /// <summary>
    /// Also outdates the copies that lack a new host, which their rotations would skip. A host that is down, for which
    /// ssh returns 255, is left out: the new one learns of revocations and retired CAs from the members.
    /// </summary>
    public static string CheckFolder(IEnumerable<MemberFolder> members) => Lines([
        DefineUpdate,
        "current=true",
        .. members.Select(static member => $"{Copy(member, [])} || [ $? = 255 ] || current=false"),
    ]);

    /// <summary>No host gets a round's files before all have those of the round before.</summary>
    public static string CopyInRounds(MemberFolder[] members, params IReadOnlyList<string>[] rounds)
    {
        // The statement that retires a CA spreads by itself, so it waits until every host has its new keys.
        var copies = rounds[..^1].Append([.. rounds[^1], Statements])
            .SelectMany(files => members.Select(member => Copy(member, files)));
        string[] definitions = rounds.Contains(Keys) ? [DefineUpdate, DefineValid] : [DefineUpdate];
        return Lines([.. definitions, string.Join(Then, copies.Append("echo Every member has the files."))]);
    }

    public static string CopyLists(IEnumerable<MemberFolder> members)
        => Lines([DefineUpdate, DefineUse, .. members.Select(CopyListsOf)]);

    public static string Restart(IEnumerable<MemberFolder> members)
        => Lines(members.GroupBy(static member => member.Cluster).Select(RestartCluster));

    public static string CopyPeerList(MemberFolder[] members)
    {
        var peers = members[0].Setting("INITIAL_CLUSTER");
        var edit = $"/^ETCD_INITIAL_CLUSTER=/s|=.*|=\"{peers}\"|; /^ETCD_INITIAL_CLUSTER_STATE=/s/new/existing/";
        return $"""
            for host in {string.Join(' ', members.Select(static member => member.Member.Host))}; do
                  echo {Quote(edit)} |
                    ssh root@$host sed -i -f - /etc/etcd/etcd.conf
                done
            """;
    }

    private static string RestartCluster(IGrouping<string, MemberFolder> cluster)
    {
        // Fewer members are never safe to stop.
        var toleratesStop = cluster.Count() >= (cluster.All(PlannedArbiter.IsSetIn) ? 2 : 3);
        var restarts = cluster.Select(member =>
            (toleratesStop ? $"  etcdctl member safe-to-stop {member.Name} --wait 5m && " : "  ")
            + $"ssh root@{member.Member.Host} systemctl restart actor-etcd");
        return $"({string.Join(Then, restarts.Prepend(AsRootOf(cluster.Key)))})";
    }

    private static string CopyListsOf(MemberFolder member)
    {
        var uses = TrustKind.Both.Select(kind => $" && use ETCD_{kind.ListSetting} {member.ListOf(kind)}");
        var files = TrustKind.Both.Select(member.ListOf).Distinct().Append(Statements);
        return Copy(member, files, " && ${use:?}" + string.Concat(uses));
    }

    private static string Copy(MemberFolder member, IEnumerable<string> files, string then = "")
    {
        // The statements and the ledger are written after this text is made, and a folder of 0.4.0 has neither yet.
        string[] packed = [.. files.Where(file => file == Statements || member.Has(file)), Serials];
        var condition = packed.Contains(ServerCertificate) ? IfValid(member) : "";
        return $"{Pack} -C {Quote(member.Location)} -cf - {string.Join(' ', packed)} |\n"
            + $"      ssh root@{member.Member.Host} \"{condition}${{update:?}}{then}\"";
    }

    // A member's certificates are issued together, so one stands for all.
    private static string IfValid(MemberFolder member)
    {
        var file = CertificateFile.Read(Path.Combine(member.Location, ServerCertificate));
        using var certificate = X509Certificate2.CreateFromPem(file.Pem);
        var (start, end) = (new DateTimeOffset(certificate.NotBefore), new DateTimeOffset(certificate.NotAfter));
        return $"${{valid:?}} && valid {start.ToUnixTimeSeconds()} {end.ToUnixTimeSeconds()} && ";
    }
}
