using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.RegularExpressions;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Conformance;

/// <summary>HTTP/1 as small tools send it, to a real etcd and to a member: the statuses must agree.</summary>
public sealed partial class Http1ConformanceSpec
{
    /// <summary>Follows a request, shows whether the connection is still usable, and closes it.</summary>
    private const string Last = "GET /nothing HTTP/1.0\r\n\r\n";

    private static readonly TimeSpan Within = TimeSpan.FromSeconds(60);

    private static readonly (string Line, string Body)[] Calls =
    [
        ("GET /version", ""),
        ("GET /health", ""),
        ("HEAD /version", ""),
        ("POST /v3/maintenance/status", ""),
        ("POST /v3/kv/range", """{"key":"YQ=="}"""),
        ("PUT /v2/keys/none?prevExist=true", ""),
    ];

    private static readonly string[] Versions = ["HTTP/1.0", "HTTP/1.1"];
    private static readonly string[] Hosts = ["", "Host: localhost\n"];
    private static readonly string[] LineEnds = ["\r\n", "\n"];

    private static readonly string[] Headers =
        ["", "Connection: close\n", "Connection: keep-alive\n", "Expect: 100-continue\n"];

    [Fact]
    public async Task Request_gets_the_statuses_of_etcd_also_if_it_is_pipelined_or_half_closed()
    {
        await using var etcd = await SingleServer.StartAsync(ServerKind.Etcd, "--enable-v2");
        await using var ours = await SingleServer.StartAsync(ServerKind.ActorEtcd, "--compat-version=3.4.23");
        var differences = new List<string>();
        foreach (var request in Requests().Distinct())
        {
            // etcd cancels a half-closed request, and which of two responses it then sends is a race.
            var expected = await StatusesAsync(etcd, request + request + Last, halfCloses: false);
            (string Form, string[] Expected, string[] Found)[] forms =
            [
                ("pipelined", expected, await StatusesAsync(ours, request + request + Last, halfCloses: false)),
                ("both", expected, await StatusesAsync(ours, request + request + Last, halfCloses: true)),
                ("half-closed", [.. expected.Take(1)], await StatusesAsync(ours, request, halfCloses: true)),
            ];
            differences.AddRange(
                from one in forms
                where !Agree(request, one.Expected, one.Found)
                select $"{one.Form}: etcd {string.Join(' ', one.Expected)}, ours {string.Join(' ', one.Found)}: "
                    + Regex.Escape(request));
        }

        Assert.True(differences.Count == 0, $"{differences.Count} differences:\n{string.Join('\n', differences)}");
    }

    private static bool Agree(string request, string[] ofEtcd, string[] ours) => ofEtcd switch
    {
        // After some errors etcd closes a connection that a member keeps.
        ["400" or "404"] => ours.FirstOrDefault() == ofEtcd[0],

        // A member closes the connection after a chunked body that it has no use for.
        _ when request is ['G' or 'H', ..] && request.Contains("chunked", StringComparison.Ordinal)
            => ours.SequenceEqual(ofEtcd.Take(1)),
        _ => ours.SequenceEqual(ofEtcd),
    };

    private static IEnumerable<string> Requests() =>
        from call in Calls
        from version in Versions
        from host in Hosts
        from header in Headers
        from lineEnd in LineEnds
        from framing in FramingsOf(call.Body, version)
        select $"{call.Line} {version}\n{host}{header}{framing.Header}\n".ReplaceLineEndings(lineEnd) + framing.Body;

    private static IEnumerable<(string Header, string Body)> FramingsOf(string body, string version)
    {
        yield return ("", "");
        yield return ($"Content-Length: {body.Length}\n", body);
        if (version == "HTTP/1.1")
        {
            var chunks = body.Chunk(5).Select(static chunk => $"{chunk.Length}\r\n{new string(chunk)}\r\n");
            yield return ("Transfer-Encoding: chunked\n", $"{string.Concat(chunks)}0\r\n\r\n");
        }
    }

    private static async Task<string[]> StatusesAsync(SingleServer server, string requests, bool halfCloses)
    {
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(IPEndPoint.Parse(server.Process.Endpoint));
        await using var stream = new NetworkStream(socket);
        using var received = new MemoryStream();
        await socket.SendAsync(Encoding.ASCII.GetBytes(requests));
        try
        {
            if (halfCloses)
            {
                socket.Shutdown(SocketShutdown.Send);
            }
        }
        catch (SocketException)
        {
            // The server has responded and closed already.
        }

        try
        {
            await stream.CopyToAsync(received).WaitAsync(Within);
        }
        catch (IOException)
        {
            // A server resets a connection that it closes before it has read all requests.
        }

        var responses = Encoding.Latin1.GetString(received.ToArray());
        return [.. FinalStatus().Matches(responses).Select(static one => one.Value)];
    }

    [GeneratedRegex(@"(?<=HTTP/1\.[01] )[2-5]\d\d")]
    private static partial Regex FinalStatus();
}
