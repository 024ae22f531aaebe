using System.Net;
using ActorEtcd.Host.Client.Dialing;
using ActorEtcd.Host.Member.Lifecycle;
using ActorEtcd.Host.Member.Transport;
using ActorEtcd.Raft.Arbiter;

namespace ActorEtcd.Host.Member.Arbiter;

/// <summary>Finds the reasons in a member's own set-up for which it must not start without its peer.</summary>
/// <param name="self">This member as its data lists it.</param>
internal sealed class LoneStart(
    StartupSettings settings, ActorEtcd.Members.Member self, IPeerTls? tls, Func<string, IPAddress[]> resolve)
{
    /// <summary>Null if there is none. It may block on DNS and files.</summary>
    public string? Obstacle(ArbiterRecord? record)
    {
        // A clone has the original's id, so the record would admit both.
        var isListed = settings.HasDefaultPeerUrls
            || settings.PeerUrls.Any(own => self.PeerUrls.Any(listed => PeerUrls.AreSame([own], [listed], resolve)));
        if (!isListed)
        {
            return $"it advertises {string.Join(',', settings.PeerUrls)}, but its data belongs to the member at "
                + $"{string.Join(',', self.PeerUrls)}. If it is a clone, stop it. If that member has moved here, "
                + "advertise the former URL until `etcdctl member update` has recorded the new one";
        }

        // Such a member could never readmit its healthy peer. If it holds the record already, waiting helps neither.
        var usesTls = self.PeerUrls.All(static url => PeerUrl.Parse(url) is { IsTls: true });
        return usesTls && record?.Holder != self.Id && tls?.OwnFault() is { } fault
            ? $"its own peer certificate is invalid: {fault}; correct this machine's clock or replace the certificate"
            : null;
    }
}
