using ActorEtcd.Host.Client.Tls;
using static ActorEtcd.Host.Tools.Init.HostCommands;
using static ActorEtcd.Host.Tools.Init.NextSteps;

namespace ActorEtcd.Host.Tools.Init;

/// <summary>What <c>init</c> prints after a renewal, a revocation and each phase of a rotation.</summary>
internal sealed class CertificateSteps(TrustDomain domain)
{
    private string Clients => string.Join('\n', domain.ClientFolders.Select(static folder => $"   - {folder}"));

    public string AfterRenewal(string[] files) => $"""
        {string.Join('\n', files.Select(static file => $"Renewed {file}"))}

        Copy the members' certificates. No member needs a restart:
            {CopyKeys(domain.Members)}

        If the members accept them, give each client and proxy its certificates.
        """;

    public string AfterRevocation(Holder holder, int count, string cluster)
    {
        MemberFolder[] own = [.. domain.Members.Where(member => holder.IsMember && member.Name == holder.Name)];
        var newKeys = own.Length == 0 ? null : $"""
            If its present host is lost or untrusted, stop here and use 'init replace'. Otherwise give it new keys:
                {CopyKeys(own)}
            """;
        var restart = RestartStep("Restart the members, to close open connections and read a first list.");
        var steps = Numbered(newKeys, ListsStep(domain.Members), restart, ProxyStep(), Aftermath(holder, cluster));
        return $"Revoked all certificates of {holder}, of which this folder records {count}. "
            + $"They work until you have done this:\n\n{steps}";
    }

    public static string ListsStep(IEnumerable<MemberFolder> members, string guard = "") => $"""
        Copy the revocation. A host that is down learns it from the others when it starts:
            {CopyLists(members, guard)}
        """;

    public string RestartStep(string reason, string guard = "") => $"""
        {reason} A cluster of one or two without an arbiter pauses meanwhile:
            {Restart(domain.Members, guard)}
        """;

    public string? ProxyStep() => domain.Proxies.Length == 0
        ? null
        : $"Give each proxy its {KnownRevocations.FileName} and {TrustKind.Client.ListFile}, and restart it: "
            + string.Join(", ", domain.Proxies);

    public string AfterTrust(string cluster) => $"""
        Phase 1 of 3: members and clients trust new CAs beside the old ones.

        1. Copy the CAs, and expect "Every member has the files":
            {CopyInRounds(domain.Members, Bundles)}

        2. Give every client and proxy its ca.pem. Restart those that read it only once, as most do:
        {Clients}

        3. A client without it cannot connect after the next phase. Once all have it, run:
           actor-etcd init rotate issue --out {Quote(cluster)}
        """;

    // The later phases repeat the copy of the one before, for a host that missed it.
    public string AfterIssue(string cluster) => $"""
        Phase 2 of 3: members and clients get new keys from the new CAs.

        1. Copy the keys, and expect "Every member has the files":
            {CopyInRounds(domain.Members, Bundles, Keys)}

        2. Give every client and proxy its new certificates and keys. Restart those that read them only once:
        {Clients}

        3. A client without them cannot connect after the next phase. Once all have them, run:
           actor-etcd init rotate retire --out {Quote(cluster)}
        """;

    // A host that is down may also have stopped the earlier phases, and the hosts after it would refuse new keys.
    public string AfterRetire() => $"""
        Phase 3 of 3: members and clients stop trusting the old CAs.

        1. Copy the CAs, and expect "Every member has the files":
            {CopyInRounds(domain.Members, LedgerOnly, Keys, Bundles)}

        2. {RestartStep("If a key has leaked, restart the members to close open connections.")}

        3. Give every client and proxy its ca.pem again, and restart it. Passwords have not changed:
        {Clients}
        """;

    private static string Aftermath(Holder holder, string cluster) => holder switch
    {
        { IsMember: true } => "Clients read no list, so the old key can pose as a server to them until 'init rotate'."
            + "\n   It could also change any data, user and member, so review those.",
        _ when holder == Holder.Root => """
            The folder admin has a new key; give it to the administrators. The old one could change any user and member,
               so review those, and run 'etcdctl user passwd root'.
            """,
        _ => $"""
            Delete its user, if it has one: a password works with any certificate. 'init client' can add it again:
                {AsRootOf(cluster)}
                etcdctl user delete {Quote(holder.Name)}
            """,
    };
}
