using System.Globalization;
using System.Text;
using ActorEtcd.Host.Member.Routes;
using ActorEtcd.Members;

namespace ActorEtcd.Host.Member.Transport;

/// <summary>
/// Serves <c>/version</c>, <c>/members</c> and <c>/health</c> on peer URLs, as etcd does, and <see cref="MemberReadiness"/>.
/// Each connection has its own thread and one request, so the callbacks may block.
/// </summary>
internal sealed class PeerHttp(
    ulong clusterId, Func<MemberTable> members, Func<string> version, Func<string> health, Func<MemberReadiness> readiness)
{
    private const int HeadBytesMax = 16 * 1024;

    private readonly Dictionary<string, Func<byte[]>> _routes = new (Route Route, Func<byte[]> Body)[]
    {
        (HttpRoutes.PeerMembers, () => MembersJson.Write(members())),
        (HttpRoutes.PeerVersion, () => Encoding.UTF8.GetBytes(version())),
        (HttpRoutes.PeerHealth, () => Encoding.UTF8.GetBytes(health())),
        (HttpRoutes.PeerReadiness, () => readiness().ToJson()),
    }.ToDictionary(static row => row.Route.Path, static row => row.Body);

    /// <summary>The paths of the registered routes.</summary>
    public IEnumerable<string> Paths => _routes.Keys.Append(HttpRoutes.PeerExit.Path);

    /// <summary>Is given a member that has failed, and its reason.</summary>
    public Action<MemberId, string>? OnExit { get; init; }

    public void Serve(Stream stream, ReadOnlyMemory<byte> start)
    {
        var lines = ReadHead(stream, start.Span)?.Split("\r\n");
        var request = lines?[0].Split(' ', 3);
        var (status, type, body) = request switch
        {
            // Nothing here is for a browser, and a page may have led one here under a host name of its own.
            _ when lines is not null && Browsers.HaveSent(name => HeaderOf(lines, name))
                => ("403 Forbidden", "text/plain; charset=utf-8", "Forbidden\n"u8.ToArray()),
            ["POST", var target, _] when TakesExit(target) => ("200 OK", "application/json", "{}"u8.ToArray()),
            not ["GET" or "HEAD", _, _] => ("405 Method Not Allowed", "text/plain; charset=utf-8", "Method Not Allowed\n"u8.ToArray()),
            [_, var path, _] when _routes.TryGetValue(path, out var json) => ("200 OK", "application/json", json()),
            _ => ("404 Not Found", "text/plain; charset=utf-8", "404 page not found\n"u8.ToArray()),
        };
        var head = string.Create(
            CultureInfo.InvariantCulture,
            $"HTTP/1.1 {status}\r\nContent-Type: {type}\r\nX-Content-Type-Options: nosniff\r\n"
            + $"Content-Length: {body.Length}\r\n{MembersJson.ClusterIdHeader}: {clusterId:x}\r\n"
            + $"Connection: close\r\n\r\n");
        stream.Write(Encoding.ASCII.GetBytes(head));
        if (request?[0] != "HEAD")
        {
            stream.Write(body);
        }
    }

    private static string? HeaderOf(string[] lines, string name)
        => Array.Find(lines, line => line.StartsWith($"{name}:", StringComparison.OrdinalIgnoreCase))
            ?[(name.Length + 1)..];

    // A member that cannot read its data directory knows its URL, but not its id.
    private bool TakesExit(string target)
    {
        if (target.Split('?', '&') is not [var path, var url, var reason] || path != HttpRoutes.PeerExit.Path)
        {
            return false;
        }

        if (members().Members.Values.FirstOrDefault(one => one.PeerUrls.Contains(Uri.UnescapeDataString(url)))
            is { } failed)
        {
            OnExit?.Invoke(failed.Id, Uri.UnescapeDataString(reason));
        }

        return true;
    }

    private static string? ReadHead(Stream stream, ReadOnlySpan<byte> start)
    {
        var bytes = new byte[HeadBytesMax];
        start.CopyTo(bytes);
        var length = start.Length;
        while (bytes.AsSpan(0, length).IndexOf("\r\n\r\n"u8) < 0)
        {
            var count = length < bytes.Length ? stream.Read(bytes.AsSpan(length)) : 0;
            if (count == 0)
            {
                return null;
            }

            length += count;
        }

        return Encoding.ASCII.GetString(bytes, 0, bytes.AsSpan().IndexOf("\r\n\r\n"u8));
    }
}
