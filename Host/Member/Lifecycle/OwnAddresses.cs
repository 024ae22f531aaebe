using System.Net;
using ActorEtcd.Host.Member.Transport;

namespace ActorEtcd.Host.Member.Lifecycle;

/// <summary>
/// The addresses of a starting member. A cluster that lists one of them shares this member's clients, whatever its
/// cluster id.
/// </summary>
internal sealed class OwnAddresses(StartupSettings settings, DirectoryState state, Func<string, IPAddress[]> resolve)
{
    // A member that has data needs no --initial-advertise-peer-urls.
    private IEnumerable<string> Urls => settings.HasDefaultPeerUrls && state.Known?.Find(state.Self) is { } self
        ? self.PeerUrls.Concat(settings.InitialCluster.GetValueOrDefault(settings.Name, []))
        : settings.GivenPeerUrls();

    public bool AreListedBy(PeerMemberList peer) => peer.Members.SelectMany(static member => member.PeerUrls)
        .Any(listed => Urls.Any(own => PeerUrls.AreSame([own], [listed], resolve)));
}
