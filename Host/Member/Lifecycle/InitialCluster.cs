using System.Collections.Immutable;
using ActorEtcd.Members;

namespace ActorEtcd.Host.Member.Lifecycle;

/// <summary>Derives the member ids and the cluster id of a new cluster, exactly as etcd does.</summary>
internal static class InitialCluster
{
    public static (MemberId Self, MemberTable Members) MembersOf(IReadOnlyDictionary<string, ImmutableArray<string>> cluster, string name, string token)
    {
        // A member has no name until it publishes one. That is how its peers know whether it ever ran.
        var members = cluster.Values.Select(urls => new ActorEtcd.Members.Member(ClusterIdentity.MemberId(urls, token), string.Empty, urls, ClientUrls: [])).ToArray();
        var clusterId = ClusterIdentity.ClusterId(members.Select(static member => member.Id));
        return (ClusterIdentity.MemberId(cluster[name], token), MemberTable.Of(clusterId, members));
    }
}
