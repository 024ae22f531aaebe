namespace ActorEtcd.Host.Client.EtcdClient;

/// <summary>
/// What shows that a cluster can be asked for its auth status. etcd 3.5 puts that request in its Raft log, and a member of 3.4 panics on it,
/// again at each start. So it must never be tried out.
/// </summary>
internal static class AuthStatusSupport
{
    private static readonly Version Introduced = new(3, 5);

    /// <summary>Whether a member of this version has the RPC.</summary>
    public static bool IsInMember(string version) => MinorOf(version) >= Introduced;

    /// <summary>Whether one member of this version shows it for all, because the members of a cluster are at most one minor version apart.</summary>
    public static bool IsInCluster(string version) => MinorOf(version) > Introduced;

    /// <summary>Whether a standby status was refused in words that only ActorEtcd has. It supports the RPC, whichever version it reports.</summary>
    public static bool IsOfActorEtcd(string refusal) => refusal.StartsWith("this cluster is not a standby", StringComparison.Ordinal);

    private static Version MinorOf(string version) => Version.TryParse(string.Join('.', version.Split('.').Take(2)), out var minor) ? minor : new Version(0, 0);
}
