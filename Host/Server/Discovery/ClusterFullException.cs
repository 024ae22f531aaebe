using System.Collections.Immutable;
using ActorEtcd.Host.Config;

namespace ActorEtcd.Host.Server.Discovery;

/// <summary>The discovery token's cluster has reached its size without this member.</summary>
internal sealed class ClusterFullException(ImmutableArray<InitialMember> members) : ConfigException("discovery: cluster is full")
{
    /// <summary>The members of the full cluster.</summary>
    public ImmutableArray<InitialMember> Members { get; } = members;
}
