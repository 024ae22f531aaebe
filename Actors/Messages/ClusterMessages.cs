using System.Collections.Immutable;

namespace ActorEtcd.Messages;

/// <summary>Publishes a member's name and client URLs (etcd: <c>ClusterMemberAttrSetRequest</c>).</summary>
internal sealed record MemberAttributesRequest(MemberId Member, string Name, ImmutableArray<string> ClientUrls) : RaftCommand
{
    /// <summary>The etcd version that the member reports, if any.</summary>
    public Version? ServerVersion { get; init; }
}

/// <summary>Starts or cancels a downgrade (etcd: <c>DowngradeInfoSetRequest</c>).</summary>
/// <param name="Target">The major and minor target version; null cancels the downgrade.</param>
internal sealed record DowngradeRequest(Version? Target) : RaftCommand;
