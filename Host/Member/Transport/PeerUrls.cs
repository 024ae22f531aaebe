using System.Net;
using System.Net.Sockets;

namespace ActorEtcd.Host.Member.Transport;

/// <summary>
/// Compares lists of peer URLs in any order; a host name equals its address (etcd:
/// <c>netutil.URLStringsEqual</c>).
/// </summary>
internal static class PeerUrls
{
    public static bool AreSame(IEnumerable<string> ones, IEnumerable<string> others, Func<string, IPAddress[]> resolve)
    {
        var left = others.ToList();
        foreach (string one in ones.OrderByDescending(left.Contains))
        {
            int match = left.IndexOf(one);
            match = match >= 0 ? match : left.FindIndex(other => IsSame(one, other, resolve));
            if (match < 0)
            {
                return false;
            }

            left.RemoveAt(match);
        }

        return left.Count == 0;
    }

    private static bool IsSame(string one, string other, Func<string, IPAddress[]> resolve)
        => Uri.TryCreate(one, UriKind.Absolute, out Uri? first)
            && Uri.TryCreate(other, UriKind.Absolute, out Uri? second)
            && first.Scheme == second.Scheme
            && first.Scheme.StartsWith(Uri.UriSchemeHttp, StringComparison.Ordinal)
            && first.Port == second.Port
            && (first.Host == second.Host || resolve(first.IdnHost).Intersect(resolve(second.IdnHost)).Any());

    /// <summary>The addresses of a host; none if DNS does not know it.</summary>
    public static IPAddress[] Resolve(string host)
    {
        try
        {
            return Dns.GetHostAddresses(host);
        }
        catch (Exception unknown) when (unknown is SocketException or ArgumentException)
        {
            return [];
        }
    }
}
