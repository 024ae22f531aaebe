using System.Collections.Immutable;
using ActorEtcd.Auth;
using ActorEtcd.Lease;
using ActorEtcd.Members;
using ActorEtcd.Messages;
using ActorEtcd.V2;

namespace ActorEtcd.Apply;

/// <summary>The replicated state other than the key-value history, as stored in a checkpoint.</summary>
internal sealed record ReplicatedState(
    MemberTable Members,
    ImmutableArray<LeaseRecord> Leases,
    ImmutableSortedSet<AlarmMember> Alarms)
{
    /// <summary>Users and roles.</summary>
    public AuthState Auth { get; init; } = AuthState.Initial;

    public ClusterVersions Versions { get; init; } = ClusterVersions.Unknown;

    /// <summary>The keys of the v2 API.</summary>
    public V2State V2 { get; init; } = V2State.Initial;

    /// <summary>Null unless the cluster is or was a standby.</summary>
    internal StandbyState? Standby { get; init; }

    /// <summary>In order of prefix.</summary>
    internal ImmutableArray<PrefixQuota> Quotas { get; init; } = [];
}
