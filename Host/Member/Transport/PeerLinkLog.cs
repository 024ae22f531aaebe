using Akka.Event;

namespace ActorEtcd.Host.Member.Transport;

/// <summary>Logs peer connections and disconnections. Repeated failures are logged with backoff.</summary>
internal sealed class PeerLinkLog(ILoggingAdapter log, LogBackoff backoff, Action<MemberId>? onOtherCluster = null)
{
    /// <summary>How the refusal of a member of another cluster begins, in every release. It is also etcd's error text.</summary>
    public const string ClusterIdMismatch = "cluster ID mismatch";

    /// <summary>How the refusal of a second process under one member id begins.</summary>
    public const string MemberIdInUse = "member ID in use";

    public void RefusedProcess(MemberId member, string reason)
    {
        if (backoff.IsDue($"{MemberIdInUse} {member}", reason))
        {
            log.Warning("rejected a second process that runs as remote peer {0}: {1}", member, reason);
        }
    }

    public void Opened(MemberId member)
    {
        backoff.Forget(member.ToString());
        log.Info("connected to remote peer {0}", member);
    }

    public void Lost(MemberId member, string reason)
        => log.Warning("lost TCP streaming connection with remote peer {0}: {1}", member, reason);

    public void Failed(MemberId member, string reason)
    {
        if (backoff.IsDue(member.ToString(), reason))
        {
            log.Warning("prober detected unhealthy status of remote peer {0}: {1}", member, reason);
            if (reason.Contains($"refused: {ClusterIdMismatch}", StringComparison.Ordinal))
            {
                onOtherCluster?.Invoke(member);
            }
        }
    }
}
