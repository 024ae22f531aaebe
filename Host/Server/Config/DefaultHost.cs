using System.Net;
using System.Net.Sockets;
using ActorEtcd.Host.Config;

namespace ActorEtcd.Host.Server.Config;

/// <summary>
/// This machine's default route address. As in etcd, a member that listens on all interfaces advertises it by default.
/// </summary>
internal static class DefaultHost
{
    private const string Everywhere = "0.0.0.0";

    // A documentation address, used only for a route lookup. Nothing is sent to it.
    private static readonly IPEndPoint Elsewhere = new(IPAddress.Parse("192.0.2.1"), 9);

    public static IReadOnlyList<EtcdUrl> Advertised(FlagValues flags, string advertise, string listen)
        => !flags.IsGiven(advertise) && flags.Urls(listen)[0] is { Host: Everywhere } url && Find() is { } host
            ? [new EtcdUrl("http", host, url.Port)]
            : flags.Urls(advertise);

    /// <summary>Null on a machine without a default route.</summary>
    private static string? Find()
    {
        try
        {
            using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
            socket.Connect(Elsewhere);
            return socket.LocalEndPoint is IPEndPoint { Address: var address } && !IPAddress.IsLoopback(address) ? address.ToString() : null;
        }
        catch (SocketException)
        {
            return null;
        }
    }
}
