using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;

namespace ActorEtcd.Host.Tools.Init;

/// <summary>Gives a host the one spelling on which URLs, resolvers and certificates agree.</summary>
internal static partial class HostName
{
    private const int LengthMax = 253;
    private const int FirstMulticastByte = 224;

    /// <exception cref="FormatException">No client could connect to it. The message says why.</exception>
    public static string Normalize(string text)
    {
        if (IPv6().IsMatch(text) && IPAddress.TryParse(text, out var address))
        {
            return Reachable(address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address);
        }

#pragma warning disable CA1308 // Host names are written in lower case.
        var name = (text.EndsWith('.') ? text[..^1] : text).ToLowerInvariant();
#pragma warning restore CA1308
        if (EndsInNumber().IsMatch(name))
        {
            // Programs disagree on whether 010 is 8 or 10.
            return IPAddress.TryParse(name, out address) && address.ToString() == name
                ? Reachable(address)
                : throw new FormatException("write an IPv4 address as four numbers up to 255, without leading zeros");
        }

        var isWellFormed = name.Length <= LengthMax && name.Split('.').All(static label => Label().IsMatch(label));
        return isWellFormed && Uri.TryCreate($"https://{name}", UriKind.Absolute, out var url) && url.Host == name
            ? name
            : throw new FormatException("give an IP address, or a host name in ASCII, such as db1.example.com");
    }

    private static string Reachable(IPAddress address)
    {
        var isNoSingleHost = address.AddressFamily == AddressFamily.InterNetwork
            ? address.GetAddressBytes() is [0 or (>= FirstMulticastByte and < 240) or byte.MaxValue, ..]
            : address.Equals(IPAddress.IPv6Any) || address.IsIPv6Multicast || address.IsIPv6LinkLocal;
        return isNoSingleHost
            ? throw new FormatException("give an address that others can reach: no wildcard, multicast or link-local")
            : address.ToString();
    }

    [GeneratedRegex(@"^\[?[0-9A-Fa-f]*:[0-9A-Fa-f:.]+\]?\z")]
    private static partial Regex IPv6();

    [GeneratedRegex(@"(^|\.)([0-9]+|0x[0-9a-f]*)\z")]
    private static partial Regex EndsInNumber();

    [GeneratedRegex(@"^[a-z0-9_]([a-z0-9_-]{0,61}[a-z0-9_])?\z")]
    private static partial Regex Label();
}
