using System.Collections.Immutable;

namespace ActorEtcd.Members;

/// <summary>A peer as this member sees it. Informational; the Raft member list is authoritative.</summary>
/// <param name="IsReachable">Whether it responds to this member's probes.</param>
/// <param name="ClientUrls">Its client URLs.</param>
/// <param name="Version">The etcd version that it has published in the Akka cluster; empty if unknown.</param>
internal sealed record PeerNode(bool IsReachable, ImmutableArray<string> ClientUrls, string Version);
