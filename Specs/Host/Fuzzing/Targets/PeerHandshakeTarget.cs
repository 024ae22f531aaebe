using System.Text;
using System.Text.Json;
using ActorEtcd.Host.Member.Transport;
using ActorEtcd.Members;
using ActorEtcd.Specs.Actors.Apply;
using Xunit;

namespace ActorEtcd.Specs.Host.Fuzzing.Targets;

/// <summary>What members exchange before they trust each other: the handshake, and the HTTP endpoints of the peer port.</summary>
internal sealed class PeerHandshakeTarget : FuzzTarget
{
    private static readonly MemberTable Members = AppliedStore.EmptyState.Members;
    private static readonly MemberReadiness Readiness = new(1, "no leader", []);

    public override IEnumerable<FuzzInput> Seeds(Random random) =>
    [
        new("request", new HandshakeRequest(7, new(1), new(2)) { Levels = new(3, 2) }.ToBytes()),
        new("response", new HandshakeResponse(HandshakeResult.Taken, new HandshakeLevels(3, 2).ToText()).ToBytes()),
        new("response", HandshakeResponse.Refused("cluster ID mismatch").ToBytes()),
        new("http", [.. "GET /members HTTP/1.1\r\n"u8], [.. "Host: a\r\n"u8], [.. "\r\n"u8]),
        new("members", MembersJson.Write(MemberTable.Of(7, [.. Members.Voters, new(new(2), "two", ["http://a:1"], ["http://b:2"], IsLearner: true)]))),
        new("readiness", Readiness.ToJson()),
    ];

    public override bool Check(string kind, byte[] bytes) => kind switch
    {
        "request" => CheckRequest(bytes),
        "response" => Try<object, IOException>(() => ReadResponse(bytes)) is not null,
        "http" => CheckHttp(bytes),
        "members" => CheckMembers(bytes),
        _ => CheckReadiness(bytes),
    };

    private static bool CheckRequest(byte[] bytes)
    {
        // The listener waits for all the bytes.
        if (bytes.Length < HandshakeRequest.Size || !HandshakeRequest.IsBegunBy(bytes) || HandshakeRequest.Read(bytes) is not { } request)
        {
            return false;
        }

        Assert.InRange(request.Levels.InUse, 1, request.Levels.Supported);
        Assert.Equal(bytes[8..HandshakeRequest.Size], request.ToBytes()[8..]);
        Assert.Equal(request, HandshakeRequest.Read(request.ToBytes()));
        return true;
    }

    private static HandshakeResponse ReadResponse(byte[] bytes)
    {
        var response = HandshakeResponse.Read(new MemoryStream(bytes));
        Assert.True(bytes.Length >= 2 + bytes[1], "a truncated response was accepted");
        if (response.Kind == HandshakeResult.Taken)
        {
            var levels = HandshakeLevels.Parse(response.Reason);
            Assert.Equal(levels, HandshakeLevels.Parse(levels.ToText()));
        }

        return response;
    }

    private static bool CheckHttp(byte[] bytes)
    {
        using var connection = new MemoryStream();
        connection.Write(bytes);
        connection.Position = 0;
        new PeerHttp(7, static () => Members, static () => "{}", static () => "{}", static () => Readiness).Serve(connection, default);
        string exchange = Encoding.Latin1.GetString(connection.ToArray());
        bool isServed = exchange.Contains("HTTP/1.1 200 OK\r\n", StringComparison.Ordinal);
        Assert.Contains("Connection: close\r\n\r\n", exchange, StringComparison.Ordinal);
        Assert.True(!isServed || bytes.AsSpan().IndexOf("\r\n\r\n"u8) >= 0, "a truncated request was served");
        return isServed;
    }

    private static bool CheckMembers(byte[] bytes)
    {
        var members = Try<ActorEtcd.Members.Member[], JsonException>(() => [.. MembersJson.Read(bytes)]);
        Assert.All((members ?? []).SelectMany(static member => member.PeerUrls.Concat(member.ClientUrls)), static url => Assert.NotNull(url));
        return members is not null && MemberTable.Of(7, members).Members.Count == members.Length;
    }

    private static bool CheckReadiness(byte[] bytes)
    {
        if (Try<MemberReadiness, JsonException>(() => MemberReadiness.Read(bytes)) is not { } readiness)
        {
            return false;
        }

        Assert.Equal(readiness.IsReady, MemberReadiness.Read(readiness.ToJson()).IsReady);
        return true;
    }
}
