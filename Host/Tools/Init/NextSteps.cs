namespace ActorEtcd.Host.Tools.Init;

/// <summary>What <c>init</c> prints: the remaining commands, each indented and ready to paste.</summary>
internal sealed class NextSteps(string root)
{
    // Root owns the files, so that the service's account cannot change what root and systemd read.
    private const string Pack = "tar --owner=root --group=etcd --mode=u=rwX,g=rX,o=";
    private const string MarkFormed = "sed -i /^ETCD_INITIAL_CLUSTER_STATE=/s/new/existing/";

    // A host with data would lose its keys and stay a cluster of its own.
    // The service is ready only with a quorum, so waiting for the first member would never end.
    private const string DefineStart = """
        start='if systemctl -q is-active actor-etcd || find /var/lib/etcd/ -maxdepth 2 -name member | grep .; then
                echo "This host has a member. To discard it, stop it and move its data out of /var/lib/etcd."; false
              else tar -C /etc/etcd -xf - && systemctl enable --now --no-block actor-etcd; fi'
        """;

    private string AsRoot => $". {Quoted(ClusterFolder.Admin, "env")}";

    public string AfterCreate(IReadOnlyList<PlannedMember> members) => $"""
        Wrote {root}. Keep it secret: it has root's key, and the CA keys in {ClusterFolder.Authorities}/.

        1. Install the package on each host. Then copy its folder and start it:
            {DefineStart}
            {Lines(members.Select(Start))}

        2. Enable users. Until then, every client certificate has full access. The password is for the dashboard:
            {AsRoot}
            etcdctl endpoint health --dial-timeout 60s --command-timeout 60s
            head -c 24 /dev/urandom | base64 | etcdctl user add root --interactive=false
            etcdctl user grant-role root root && etcdctl auth enable && etcdctl user passwd root

        3. Let a member that loses its disk recover from its peers:
            etcdctl endpoint health && {MarkFormed} {Quoted()}/*/etcd.conf &&
              for host in {string.Join(' ', members.Select(static member => member.Host))}; do
                ssh root@$host {MarkFormed} /etc/etcd/etcd.conf
              done

        4. Serve the dashboard at http://127.0.0.1:23800/dashboard/, and sign in as root:
            actor-etcd dashboard --endpoints "$ETCDCTL_ENDPOINTS" --cacert "$ETCDCTL_CACERT" \
              --cert "$ETCDCTL_CERT" --key "$ETCDCTL_KEY"

        Backups are off until you set ETCD_BACKUP_URL. For applications and renewal, see 'actor-etcd init --help'.
        """;

    public string AfterMember(PlannedMember member) => $"""
        1. Install the package on {member.Host}. Then add the member, copy its folder and start it:
            {AsRoot}
            etcdctl member add {member.Name} --learner --peer-urls '{member.PeerUrl}'
            {DefineStart}
            {Start(member)}

        2. Once it has caught up, run 'etcdctl member promote ID' with the ID that 'member add' printed.

        3. Copy its ETCD_INITIAL_CLUSTER to the other members' settings, and give clients {member.ClientUrl}.
        """;

    public string AfterClient(string user, bool hasPassword) => $"""
        Give {Quoted(ClusterFolder.Clients, user)} to the application. Create its user, with the prefix that it needs:
            {AsRoot}
            etcdctl role add {user} && etcdctl role grant-permission {user} --prefix readwrite /{user}/
            etcdctl user add {user} {Login(user, hasPassword)} && etcdctl user grant-role {user} {user}
        """;

    public string AfterRenewal(string[] files, IReadOnlyList<PlannedMember> members) => $"""
        {string.Join('\n', files.Select(static file => $"Renewed {file}"))}

        Give each client its client.pem, and copy the members' certificates. No member needs a restart:
            {Lines(members.Select(member => Copy(member, "server.pem peer.pem", "tar -C /etc/etcd -xf -")))}
        """;

    private static string Lines(IEnumerable<string> commands) => string.Join("\n    ", commands);

    private string Login(string user, bool hasPassword)
        => hasPassword ? $"--interactive=false < {Quoted(ClusterFolder.Clients, user, "password")}" : "--no-password";

    private string Start(PlannedMember member) => Copy(member, ".", "\"${start:?}\"");

    private string Copy(PlannedMember member, string files, string receiver)
        => $"{Pack} -C {Quoted(member.Name)} -cf - {files} | ssh root@{member.Host} {receiver}";

    private string Quoted(params string[] parts)
    {
        var path = Path.Combine(root.StartsWith('-') ? $"./{root}" : root, Path.Combine(parts));
        var isPlain = path.All(static one => char.IsAsciiLetterOrDigit(one) || one is '/' or '.' or '_' or '-');
        return isPlain ? path : $"'{path.Replace("'", @"'\''", StringComparison.Ordinal)}'";
    }
}
