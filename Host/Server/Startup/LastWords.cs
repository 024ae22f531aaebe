using ActorEtcd.Host.Client.Dialing;
using ActorEtcd.Host.Config;
using ActorEtcd.Host.Member.Transport;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorEtcd.Host.Server.Startup;

/// <summary>A server that fails tells its peers why, because <c>diagnose</c> can only ask members that run.</summary>
internal static class LastWords
{
    private const int CharsMax = 500;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    /// <summary>Never fails: whatever has stopped the member may well stop this too.</summary>
    public static async Task TellPeersAsync(ServerOptions options, string reason)
        => await TellAsync(options, reason[..Math.Min(reason.Length, CharsMax)])
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    // The data directory may be unreadable, so only the flags name the peers.
    private static async Task TellAsync(ServerOptions options, string reason)
    {
        var settings = ServerStartup.SettingsOf(options);
        var peers = settings.InitialCluster.Where(one => one.Key != settings.Name).SelectMany(static one => one.Value)
            .Select(PeerUrl.Parse).OfType<PeerUrl>().ToArray();
        if (peers.Length == 0 || options.Proxy.IsOn)
        {
            return;
        }

        // An automatic certificate would be written into the data directory.
        var tls = options.PeerTls is null ? null : PeerTls.Of(options, NullLogger.Instance);
        var (cluster, own) = (new RunningCluster(tls, settings.SourceAddress), settings.GivenPeerUrls()[0]);
        await Task.WhenAll(peers.Select(peer => cluster.TellExitAsync(peer, own, reason, Patience)));
    }
}
