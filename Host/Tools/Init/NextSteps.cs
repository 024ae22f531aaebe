using ActorEtcd.Problems;

namespace ActorEtcd.Host.Tools.Init;

/// <summary>What <c>init</c> prints: the remaining commands, each indented and ready to paste.</summary>
internal sealed class NextSteps(string root)
{
    private const string IfRemoved = "${removed:?finish step 1} && ";
    private const string IfPromoted = "${promoted:?make the new member a voter first} && ";
    private const string MarkFormed = "/^ETCD_INITIAL_CLUSTER_STATE=/s/new/existing/";

    // A host with data would lose its keys and stay a cluster of its own.
    // The service is ready only with a quorum, so waiting for the first member would never end.
    private const string DefineStart = """
        start='if systemctl -q is-active actor-etcd || find /var/lib/etcd/ -maxdepth 2 -name member | grep .; then
                echo "This host has a member. To discard it, stop it and move its data out of /var/lib/etcd."; false
              else tar -C /etc/etcd -xf - && systemctl enable --now --no-block actor-etcd; fi'
        """;

    private string AsRoot => AsRootOf(root);

    public static string AsRootOf(string cluster) => $". {Quote(Path.Combine(cluster, ClusterFolder.Admin, "env"))}";

    public static string Lines(IEnumerable<string> commands) => string.Join("\n    ", commands);

    public static string Numbered(params string?[] steps)
        => string.Join("\n\n", steps.OfType<string>().Select(static (step, at) => $"{at + 1}. {step}"));

    /// <summary>A path that begins with a dash would pass for a flag.</summary>
    public static string Quote(string text) => ShellWord.Of(text.StartsWith('-') ? $"./{text}" : text);

    public string AfterCreate(IReadOnlyList<PlannedMember> members) => $"""
        Wrote {root}. Keep it secret: it has root's key, and the CA keys in {ClusterFolder.Authorities}/.

        1. {StartStep(members)}

        2. Enable users. Until then, every client certificate has full access. The password is for the dashboard:
            {AsRoot}
            etcdctl endpoint health --dial-timeout 60s --command-timeout 60s
            head -c 24 /dev/urandom | base64 | etcdctl user add root --interactive=false
            etcdctl user grant-role root root && etcdctl auth enable && etcdctl user passwd root

        3. {FormedStep(members)}

        4. Serve the dashboard at http://127.0.0.1:23800/dashboard/, and sign in as root:
            actor-etcd dashboard --endpoints "$ETCDCTL_ENDPOINTS" --cacert "$ETCDCTL_CACERT" \
              --cert "$ETCDCTL_CERT" --key "$ETCDCTL_KEY"

        Backups are off until you set ETCD_BACKUP_URL. For applications and renewal, see 'actor-etcd init --help'.
        """;

    public string AfterStandby(string source, string user, IReadOnlyList<PlannedMember> members) => $"""
        Wrote {root}, with the source's CAs and settings, but without its backup.

        1. Let it log in to the source:
            {AsRootOf(source)}
            etcdctl user add {user} --no-password && etcdctl user grant-role {user} root

        2. {StartStep(members, CheckFolder(members[0], source))}

        3. Repeat this until it prints "Phase: following":
            {AsRoot}
            etcdctl standby status

        4. {FormedStep(members)}

        Renewals, revocations and rotations now cover both clusters. To change its members, give --out {Quoted()}.
        """;

    public string AfterMember(PlannedMember member) => Numbered(JoinSteps(member, guard: HostCommands.IfCurrent));

    public string AfterReplacement(PlannedMember member, TrustDomain domain, string formerUrl)
    {
        // Revoking a voter whose removal was refused would cost the quorum at the next restart.
        var others = domain.Members.Where(one => one.Name != member.Name);
        var steps = new CertificateSteps(domain);
        var warning = $"The folder now revokes the old {member.Name}, and the steps of other tasks would copy that. "
            + "So finish these first.\n"
            + $"If you meant another member, run 'init replace' with the former address of {member.Name} and skip its "
            + "steps.\nThen run 'init renew' and its steps.\n\n";
        return warning + Numbered([
            RemoveStep(member, formerUrl),
            CertificateSteps.ListsStep(others, guard: IfRemoved),
            .. JoinSteps(member, guard: IfRemoved + HostCommands.IfCurrent),

            // While the new member is a learner, no voter may be safe to stop, and the step would only time out.
            steps.RestartStep("If the old machine's keys may have leaked, restart the members.", guard: IfPromoted),
            steps.ProxyStep(),
        ]);
    }

    public string AfterProxy(PlannedMember proxy, string endpoints) => $"""
        Copy {Quoted(ClusterFolder.Clients, proxy.Name)} to {proxy.Host}, and run this in it as a service:
            actor-etcd grpc-proxy start --endpoints {Quote(endpoints)} \
              --listen-addr {Quote(proxy.ListenUrl.Split("://")[1])} --advertise-client-url {Quote(proxy.ClientUrl)} \
              --cacert ca.pem --cert client.pem --key client-key.pem --cert-file server.pem --key-file server-key.pem \
              --trusted-ca-file ca.pem --client-crl-file {TrustKind.Client.ListFile}

        Add its applications with 'init client USER --password-login', and give them the endpoint {proxy.ClientUrl}.
        """;

    public string AfterClient(string user, bool hasPassword) => $"""
        Give {Quoted(ClusterFolder.Clients, user)} to the application. Create its user, with the prefix that it needs:
            {AsRoot}
            etcdctl role add {user} && etcdctl role grant-permission {user} --prefix readwrite /{user}/
            etcdctl user add {user} {Login(user, hasPassword)} && etcdctl user grant-role {user} {user}
        """;

    // A member has no name in that list until it has started.
    private static string IdOf(PlannedMember member)
        => $"\"$(etcdctl member list | awk -F ', ' '$4 == \"{member.PeerUrl}\" {{ print $1 }}')\"";

    private static string CheckFolder(PlannedMember added, string cluster)
        => HostCommands.CheckFolder(MemberFolder.In(cluster).Where(one => one.Name != added.Name));

    private string StartStep(IReadOnlyList<PlannedMember> members, string? check = null) => $"""
        Install the package on each host. Then copy its folder and start it:
            {(check is null ? DefineStart : Lines([check, DefineStart]))}
            {Lines(members.Select(member => (check is null ? "" : HostCommands.IfCurrent) + Start(member)))}
        """;

    private string FormedStep(IReadOnlyList<PlannedMember> members) => $"""
        Let a member that loses its disk recover from its peers:
            etcdctl endpoint health && sed -i {MarkFormed} {Quoted()}/*/etcd.conf &&
              for host in {string.Join(' ', members.Select(static member => member.Host))}; do
                ssh root@$host {HostCommands.EditInPlace} {MarkFormed} /etc/etcd/etcd.conf
              done
        """;

    private string RemoveStep(PlannedMember member, string formerUrl) => $"""
        Remove the old member, if it is listed. Without a quorum, use 'actor-etcd recover' instead of these steps:
            {AsRoot}
            {CheckFolder(member, root)}
            removed=
            {HostCommands.IfCurrent}old=$(etcdctl member list |
              actor-etcd init old-member {Quoted(member.Name)} {Quote(formerUrl)}) &&
              if [ -n "$old" ]; then etcdctl member remove "$old"; fi && removed=true
        """;

    private string[] JoinSteps(PlannedMember member, string guard) =>
    [
        $"""
        Install the package on {member.Host}. Then add the member, copy its folder and start it:
            {AsRoot}
            {CheckFolder(member, root)}
            {guard}etcdctl member add {member.Name} --learner --peer-urls '{member.PeerUrl}'
            {DefineStart}
            {guard}{Start(member)}
        """,
        $"""
        Make it a voter. This waits until it has caught up; expect "promoted in cluster":
            promoted=
            {guard}etcdctl member promote {IdOf(member)} --wait 10m &&
              promoted=true
        """,
        $"""
        Give clients and standbys {member.ClientUrl}, and let a member that loses its disk find it:
            {HostCommands.CopyPeerList(MemberFolder.In(root))}
        """,
    ];

    private string Login(string user, bool hasPassword)
        => hasPassword ? $"--interactive=false < {Quoted(ClusterFolder.Clients, user, "password")}" : "--no-password";

    private string Start(PlannedMember member)
        => HostCommands.Copy(Path.Combine(root, member.Name), member.Host, HostCommands.WholeFolder, "\"${start:?}\"");

    private string Quoted(params string[] parts) => Quote(Path.Combine([root, .. parts]));
}
