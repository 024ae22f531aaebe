using ActorEtcd.Host.Client.Tls;
using ActorEtcd.Host.Config;

namespace ActorEtcd.Host.Tools.Init;

/// <summary>The subcommands of <c>init</c>. Each checks its input, writes, and returns the text to print.</summary>
internal sealed class InitTasks(ClusterFolder folder)
{
    private NextSteps Next => new(folder.Root);

    private CertificateSteps Steps => new(folder.Domain);

    public string Create(PlannedMember[] members)
    {
        Check(members, present: []);
        folder.Create(members);
        return Next.AfterCreate(members);
    }

    public string Standby(string name, PlannedMember[] members)
    {
        Check(members, present: []);
        AdoptLedger(inheritsLists: true);
        var standby = folder.AddStandby(name, members);
        var user = ClusterFolder.StandbyUser(name);
        return WithSerials(new NextSteps(standby.Root).AfterStandby(folder.Root, user, members));
    }

    /// <param name="listed">Members of the cluster, whose folders are written again if they are gone.</param>
    public string Member(PlannedMember member, PlannedMember[] listed, bool replaces)
    {
        var present = MemberFolder.In(folder.Root);
        if (present.Length == 0 && listed.Length == 0)
        {
            throw MemberFolder.NoneIn(folder.Root);
        }

        var known = present.Select(static one => one.Name).Append(member.Name).ToHashSet();
        PlannedMember[] lost = [.. listed.Where(one => !known.Contains(one.Name))];
        folder.CheckFree([member, .. lost], replaced: replaces ? member.Name : null);
        Check([member, .. lost], present);
        AdoptLedger(inheritsLists: true);

        // The folder has lost the old member's address if this command corrects a mistyped one.
        var holder = new Holder(member.Name, IsMember: true);
        var wasAtHost = folder.Domain.Ledger.All.Any(one => one.Holder == holder && one.Hosts.Contains(member.Host));
        var former = wasAtHost ? member : present.FirstOrDefault(one => one.Name == member.Name)?.Member ?? member;
        if (replaces)
        {
            folder.ReplaceMember(member, lost);
        }
        else
        {
            Array.ForEach([.. lost, member], folder.AddMember);
        }

        var skipped = replaces ? NoteOnMissingFolders(holder) : "";
        folder.UpdateAddresses();
        folder.EnsureAdmin();
        var note = present.Length > 0
            ? ""
            : "The folders have the default settings. First add your later settings and files, such as a backup's.\n\n";
        var steps = replaces ? Next.AfterReplacement(member, folder.Domain, former.PeerUrl) : Next.AfterMember(member);
        return WithSerials(skipped + note + steps);
    }

    public string Client(string user, bool hasPassword)
    {
        folder.AddClient(user, hasPassword);
        return Next.AfterClient(user, hasPassword);
    }

    public string Proxy(PlannedMember proxy)
    {
        var (endpoints, path) = (folder.Endpoints, Path.Combine(folder.Root, ClusterFolder.Clients, proxy.Name));
        folder.Names.CheckMembers([]);
        AdoptLedger();
        ClientFolder.WriteProxy(folder.Domain, path, proxy, folder.Names);
        return WithSerials(Next.AfterProxy(proxy, endpoints));
    }

    public string Renew()
    {
        AdoptLedger();
        RefuseRenamedFolders();
        var note = NoteOnMissingFolders();
        return WithSerials(note + Steps.AfterRenewal(folder.Domain.Renew(folder.Names)));
    }

    public string Revoke(Holder holder)
    {
        AdoptLedger();
        RefuseRenamedFolders();
        var note = NoteOnMissingFolders(holder);
        var count = new Revocation(folder.Domain).Revoke(holder);
        folder.EnsureAdmin();
        return WithSerials(note + Steps.AfterRevocation(holder, count, folder.Root));
    }

    public string Rotate(string? phase)
    {
        AdoptLedger(isRetiring: phase == "retire" && Directory.Exists(folder.Domain.Previous));
        RefuseRenamedFolders();
        var note = NoteOnMissingFolders();
        var rotation = new Rotation(folder.Domain);
        switch (phase)
        {
            case "trust":
                rotation.Trust();
                return WithSerials(note + Steps.AfterTrust(folder.Root));
            case "issue":
                rotation.Issue();
                return WithSerials(note + Steps.AfterIssue(folder.Root));
            case "retire":
                rotation.Retire();
                return WithSerials(note + Steps.AfterRetire());
            default:
                throw new ConfigException(
                    $"the phases are trust, issue and retire; the next is 'init rotate {rotation.DuePhase}'");
        }
    }

    private string WithSerials(string steps)
    {
        folder.Domain.WriteSerials();
        return steps;
    }

    // The hosts accept an outdated folder once it has their ledger, so its lists must then have their revocations.
    private void AdoptLedger(bool isRetiring = false, bool inheritsLists = false)
    {
        if (folder.Domain.Ledger.HasMissedRotation)
        {
            throw new ConfigException("this folder lacks the CAs of a later rotation; use its current copy. If that is "
                + $"lost, delete the lines with 'authority' from {CertificateLedger.SerialsFile} in ca/ and on each "
                + "host, and rotate. New connections then fail until phase 2");
        }

        if (!isRetiring && folder.Domain.TrustsRetiredAuthority)
        {
            throw new ConfigException("this folder trusts CAs that were retired; use its current copy, or finish its "
                + "rotation with 'init rotate retire'");
        }

        // A member's folder may have been put back from an old copy, or from a host that missed a revocation.
        if (folder.Domain.Ledger.HasAdoptedRevocations || (inheritsLists && folder.Domain.Ledger.RevokedSerials.Any()))
        {
            new Revocation(folder.Domain).List(holder: null);
        }
    }

    // Its member may have been removed, and then its host must get no keys.
    private void RefuseRenamedFolders()
    {
        foreach (var member in folder.Domain.Members)
        {
            if (member.Find("NAME") is { } name && name != member.Name)
            {
                throw new ConfigException($"{member.Location} has the settings of {name}; if that is still a member, "
                    + $"give the folder its name, and otherwise move it out of {member.Cluster}");
            }
        }
    }

    // Without folders, the printed commands would skip hosts and still succeed.
    private string NoteOnMissingFolders(Holder? revoked = null)
    {
        if (MemberFolder.In(folder.Root) is [])
        {
            throw MemberFolder.NoneIn(folder.Root);
        }

        // Of the clients, only proxies have a list.
        var holders = folder.Domain.WithoutFolder()
            .Where(one => revoked is null || one.Hosts.Length > 0)
            .Select(static one => one.Holder)
            .Union(folder.Domain.NamedMembers.Select(static name => new Holder(name, IsMember: true)))
            .Except(folder.Domain.Members.Select(static one => new Holder(one.Name, IsMember: true)))
            .Where(one => one != revoked)
            .Select(static one => one.IsMember ? one.Name : one.ToString());
        var missing = string.Join(", ", holders.Order(StringComparer.Ordinal));
        return missing.Length == 0 ? "" : $"Warning: these steps skip {missing}, for lack of a folder.\n"
            + "Put back the folder of each that is in use (a member's is its /etc/etcd), and run init again.\n"
            + "The keys of the others work until 'init revoke'.\n\n";
    }

    private void Check(PlannedMember[] added, MemberFolder[] present)
    {
        folder.Names.CheckMembers(added.Select(static member => member.Name));
        PeerReachability.Check(added, present, folder.Names);
    }
}
