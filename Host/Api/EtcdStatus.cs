#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Client;

/// <summary>What one member knows: the embedded one, or the one that a remote client is connected to.</summary>
/// <param name="Member">The member that has responded.</param>
/// <param name="Leader">Its Raft leader; none during an election.</param>
/// <param name="Revision">The revision that it has reached, which may be behind the cluster's.</param>
/// <param name="UsedBytes">The size of its keys and their history.</param>
/// <param name="QuotaBytes">The size at which writes stop; 0 if it is not reported, as by etcd before 3.6.</param>
public sealed record EtcdStatus(MemberId Member, MemberId Leader, long Revision, long UsedBytes, long QuotaBytes);
