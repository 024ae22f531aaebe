using System.Net;
using ActorEtcd.Host.Client.Tls;
using ActorEtcd.Host.Config;

namespace ActorEtcd.Host.Tools.Init;

/// <summary>Refuses addresses with which members could not connect to each other.</summary>
internal static class PeerReachability
{
    public static void Check(PlannedMember[] added, MemberFolder[] present, FurtherNames names)
    {
        // The operator has turned off the check of source addresses.
        const string Skip = "PEER_SKIP_CLIENT_SAN_VERIFICATION";
        if (present.Any(static one => (one.Find(Skip) ?? one.Find($"EXPERIMENTAL_{Skip}")) == "true"))
        {
            return;
        }

        PlannedMember[] all =
            [.. added.Concat(present.Select(static one => one.Member)).DistinctBy(static one => one.Name)];
        foreach (var (one, other) in added.SelectMany(one => all.Select(other => (one, other))))
        {
            CheckPair(one, HostsOf(one), other);
            CheckPair(other, HostsOf(other), one);
        }

        string[] HostsOf(PlannedMember member) =>
        [
            .. member.SourceHosts,
            .. names.Of(new Holder(member.Name, IsMember: true), "peer"),
            .. present.SelectMany(folder => Inheritance.Hosts(member, folder).Own),
        ];
    }

    private static void CheckPair(PlannedMember caller, string[] certified, PlannedMember callee)
    {
        // What a name resolves to is known only on the hosts.
        if (caller.Address is null)
        {
            return;
        }

        if (callee.IsLoopback && !caller.IsLoopback)
        {
            throw new ConfigException(
                $"{caller.Name} cannot reach {callee.Name} at {callee.Host}; use loopback for all members or for none");
        }

        if (callee.Address is { AddressFamily: var family }
            && certified.All(host => IPAddress.TryParse(host, out var own) && own.AddressFamily != family))
        {
            throw new ConfigException(
                $"{caller.Name} and {callee.Name} mix IPv4 and IPv6, and would refuse each other's source addresses; "
                + $"use one family, or give --san {caller.Name}=ADDRESS with its address in the other");
        }
    }
}
