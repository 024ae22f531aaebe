using ActorEtcd.Host.Client.Retry;
using ActorEtcd.Problems;
using Akka.Event;

namespace ActorEtcd.Host.Member.Transport;

/// <summary>Logs peer connections and disconnections. Repeated failures are logged with backoff.</summary>
internal sealed class PeerLinkLog(ILoggingAdapter log, LogBackoff backoff, Action<MemberId>? onOtherCluster = null)
{
    /// <summary>How the refusal of a member of another cluster begins, in every release. It is also etcd's error text.</summary>
    public const string ClusterIdMismatch = PeerProblems.ClusterIdMismatch;

    /// <summary>How the refusal of a second process under one member id begins.</summary>
    public const string MemberIdInUse = "member ID in use";

    public void RefusedProcess(MemberId member, string reason)
    {
        if (backoff.IsDue($"{MemberIdInUse} {member}", reason))
        {
            log.Warning(HistoryProblems.SecondProcess(member, reason).Line);
        }
    }

    public void Opened(MemberId member)
    {
        backoff.Forget(member.ToString());
        log.Info("connected to remote peer {0}", member);
    }

    public void Lost(MemberId member, string reason)
        => log.Warning(PeerProblems.Lost(member, reason).Line);

    public void Failed(MemberId member, string reason)
    {
        if (backoff.IsDue(member.ToString(), reason))
        {
            log.Warning(PeerProblems.DialFailed(member, reason).Line);
            if (reason.Contains($"refused: {ClusterIdMismatch}", StringComparison.Ordinal))
            {
                onOtherCluster?.Invoke(member);
            }
        }
    }
}
