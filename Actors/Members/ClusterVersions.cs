using System.Collections.Immutable;

namespace ActorEtcd.Members;

/// <summary>
/// The major and minor etcd version that each member publishes, and the resulting cluster version (etcd: <c>etcdserver/version</c>).
/// Part of the replicated state.
/// </summary>
/// <param name="Settled">
/// The cluster version: the downgrade target, or else the lowest member version. Null until all members have published theirs.
/// </param>
/// <param name="OfMembers">The published versions, including those of removed members.</param>
/// <param name="DowngradeTarget">The target of a downgrade in progress, or null.</param>
internal sealed record ClusterVersions(
    Version? Settled,
    ImmutableSortedDictionary<MemberId, Version> OfMembers,
    Version? DowngradeTarget)
{
    public static readonly ClusterVersions Unknown = new(null, ImmutableSortedDictionary<MemberId, Version>.Empty, null);

    public bool IsDowngrading => DowngradeTarget is not null;

    public static Version MajorMinor(Version version) => new(version.Major, version.Minor);

    /// <summary>Validates a downgrade by one minor version, or its cancellation if the target is null.</summary>
    public EtcdError Check(Version? target)
    {
        if (target is null)
        {
            return IsDowngrading ? EtcdError.None : EtcdError.NoInflightDowngrade;
        }

        if (Settled is not { } from)
        {
            return EtcdError.ClusterVersionUnavailable;
        }

        if (target.Major != from.Major || target.Minor != from.Minor - 1)
        {
            return EtcdError.InvalidDowngradeTargetVersion;
        }

        return IsDowngrading ? EtcdError.DowngradeInProcess : EtcdError.None;
    }

    public ClusterVersions Told(MemberId member, Version version)
        => this with { OfMembers = OfMembers.SetItem(member, MajorMinor(version)) };

    /// <summary>
    /// Recomputes the cluster version once all members have published theirs. A downgrade completes when all are at its target.
    /// </summary>
    public ClusterVersions SettledFor(MemberTable members)
    {
        Version? lowest = null;
        Version? highest = null;
        foreach (var id in members.Members.Keys)
        {
            if (!OfMembers.TryGetValue(id, out var version))
            {
                return this with { Settled = DowngradeTarget ?? Settled };
            }

            lowest = lowest is null || version < lowest ? version : lowest;
            highest = highest is null || version > highest ? version : highest;
        }

        var isDone = lowest == DowngradeTarget && highest == DowngradeTarget;
        return this with { Settled = DowngradeTarget ?? lowest, DowngradeTarget = isDone ? null : DowngradeTarget };
    }
}
