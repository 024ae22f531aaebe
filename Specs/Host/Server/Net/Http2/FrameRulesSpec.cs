using ActorEtcd.Host.Client.Http2;
using ActorEtcd.Host.Server.Net.Http2;
using Xunit;
using static ActorEtcd.Specs.Host.Server.Net.Http2.Http2Client;
using static ActorEtcd.Specs.Host.Server.Net.Http2.MemoryConnection;

namespace ActorEtcd.Specs.Host.Server.Net.Http2;

/// <summary>The server's response to each sequence of frames. A case's name starts with its section of RFC 9113 or RFC 7541 (HPACK).</summary>
public sealed class FrameRulesSpec
{
    private const string ProtocolError = "GOAWAY PROTOCOL_ERROR";
    private const string FrameSizeError = "GOAWAY FRAME_SIZE_ERROR";
    private const string CompressionError = "GOAWAY COMPRESSION_ERROR";
    private const string Served = "HEADERS 1 200 end";
    private const string Malformed = "RST 1 PROTOCOL_ERROR";
    private const string Closed = "RST 1 STREAM_CLOSED";
    private const string Ack = "SETTINGS ack";
    private const string Nothing = "";
    private const uint WindowMax = int.MaxValue;

    private static readonly (string, string) Length4 = ("content-length", "4");

    private static readonly Dictionary<string, (byte[][] Packets, string Response)> Cases = new()
    {
        ["4.1 unknown type and flags"] = ([Frame(0x42, 0xFF, 9, 1, 2), Frame(Frames.Ping, 0x16, 0, new byte[8])], "PING ack"),
        ["4.1 reserved bit"] = ([Whole(int.MinValue + 1, Now)], Served),
        ["4.2 largest frame"] = ([Begin(1, Read), Data(1, Frames.DefaultFrameBytesMax, isLast: true)], Served),
        ["4.2 frame too large"] = ([Begin(1, Hold), Data(1, Frames.DefaultFrameBytesMax + 1)], FrameSizeError),
        ["4.2 HEADERS too short for its priority"] = ([Frame(Frames.Headers, Frames.EndHeaders | Frames.Priority, 1, 0, 0)], FrameSizeError),
        ["4.2 DATA too short for its pad length"] = ([Begin(1, Hold), Frame(Frames.Data, Frames.Padded, 1)], FrameSizeError),

        ["5.1 idle: DATA"] = ([Data(1, 1)], ProtocolError),
        ["5.1 idle: RST_STREAM"] = ([Cancel(1)], ProtocolError),
        ["5.1 idle: WINDOW_UPDATE"] = ([Credit(1, 1)], ProtocolError),
        ["5.1 idle: PRIORITY opens nothing"] = ([Priority(3), Whole(1, Now)], Served),
        ["5.1 idle even stream: DATA"] = ([Begin(3, Hold), Data(2, 1)], ProtocolError),
        ["5.1 idle even stream: RST_STREAM"] = ([Begin(3, Hold), Cancel(2)], ProtocolError),
        ["5.1 idle even stream: WINDOW_UPDATE"] = ([Begin(3, Hold), Credit(2, 1)], ProtocolError),
        ["5.1 half-closed: DATA"] = ([Whole(1, Hold), Data(1, 1)], Closed),
        ["5.1 half-closed: DATA in the same read"] = ([[.. Whole(1, Hold), .. Data(1, 1), .. Data(1, 1)]], Closed),
        ["5.1 half-closed: HEADERS"] = ([Whole(1, Hold), Whole(1, Hold)], Closed),
        ["5.1 half-closed: DATA after trailers"] = ([Begin(1, Hold), Trailers(1), Data(1, 1)], Closed),
        ["5.1 half-closed long ago: DATA"] = ([Repeat(200, static id => Whole(id, Hold)), Data(1, 1)], Closed),
        ["5.1 half-closed: other frames"] = ([Whole(1, Hold), Credit(1, 1), Priority(1), Cancel(1)], Nothing),
        ["5.1 cancelled: DATA, reset only once"] = ([Begin(1, Hold), Cancel(1), Data(1, 1), Data(1, 1)], Closed),
        ["5.1 cancelled: DATA in the same read"] = ([[.. Begin(1, Hold), .. Cancel(1), .. Data(1, 1)]], Closed),
        ["5.1 cancelled: HEADERS"] = ([Begin(1, Hold), Cancel(1), Whole(1, Now)], Closed),
        ["5.1 cancelled: RST_STREAM gets no RST_STREAM"] = ([Begin(1, Hold), Cancel(1), Cancel(1)], Nothing),
        ["5.1 closed: DATA"] = ([Whole(1, Now), Data(1, 1)], $"{Served}; {Closed}"),
        ["5.1 closed: HEADERS"] = ([Whole(1, Now), Whole(1, Now)], $"{Served}; GOAWAY STREAM_CLOSED"),
        ["5.1 closed: other frames"] = ([Whole(1, Now), Credit(1, 1), Priority(1), Cancel(1)], Served),
        ["5.1 reset by the server: frames in flight"] = ([Begin(1, Now), Data(1, 1), Credit(1, 1), Trailers(1)], $"{Served}; RST 1 NO_ERROR"),
        ["5.1 reset by the server: trailers update the table"] = (
            [Begin(1, Now), Block(1, [0x40, 1, (byte)'a', 0]), Block(3, [.. HeadOf(Now), 0xBE])], $"{Served}; RST 1 NO_ERROR; HEADERS 3 200 end"),
        ["5.1.1 even id"] = ([Whole(2, Now)], ProtocolError),
        ["5.1.1 lower id"] = ([Whole(5, Hold), Whole(3, Now)], ProtocolError),
        ["5.1.1 gap and highest id"] = ([Whole(1, Now), Whole(int.MaxValue, Now)], $"{Served}; HEADERS {int.MaxValue} 200 end"),
        ["5.3 HEADERS depends on itself"] = ([Frame(Frames.Headers, Frames.EndHeaders | Frames.Priority, 1, [0x80, 0, 0, 1, 0, .. HeadOf(Now)])], ProtocolError),
        ["5.3 padded HEADERS depends on itself"] = (
            [Frame(Frames.Headers, Frames.EndHeaders | Frames.Priority | Frames.Padded, 1, [1, 0, 0, 0, 1, 0, .. HeadOf(Now), 0])], ProtocolError),
        ["5.3 PRIORITY depends on itself"] = ([Priority(1, dependency: 1)], ProtocolError),

        ["6.1 DATA on stream 0"] = ([Data(0, 1)], ProtocolError),
        ["6.1 padding longer than DATA"] = ([Begin(1, Hold), Frame(Frames.Data, Frames.Padded, 1, 2, 0)], ProtocolError),
        ["6.2 HEADERS on stream 0"] = ([Whole(0, Now)], ProtocolError),
        ["6.3 PRIORITY on stream 0"] = ([Priority(0, dependency: 1)], ProtocolError),
        ["6.3 short PRIORITY"] = ([Frame(Frames.PriorityOnly, 0, 1, 0, 0, 0, 0)], FrameSizeError),
        ["6.4 RST_STREAM on stream 0"] = ([Cancel(0)], ProtocolError),
        ["6.4 short RST_STREAM"] = ([Begin(1, Hold), Frame(Frames.ResetStream, 0, 1, 0, 0, 0)], FrameSizeError),
        ["6.5 acknowledgement with a payload"] = ([Frame(Frames.Settings, Frames.Ack, 0, new byte[6])], FrameSizeError),
        ["6.5 SETTINGS on a stream"] = ([Frame(Frames.Settings, 0, 1)], ProtocolError),
        ["6.5.2 invalid ENABLE_PUSH"] = ([Settings((Frames.SettingEnablePush, 2))], ProtocolError),
        ["6.5.2 frame size too small"] = ([Settings((Frames.SettingFrameBytesMax, 16_383))], ProtocolError),
        ["6.5.2 frame size too large"] = ([Settings((Frames.SettingFrameBytesMax, 1 << 24))], ProtocolError),
        ["6.5.2 extreme and unknown settings"] = (
            [Settings((Frames.SettingFrameBytesMax, (1 << 24) - 1), (Frames.SettingInitialWindow, WindowMax), (0xFF, uint.MaxValue))], Ack),
        ["6.5.3 the last value stays"] = (
            [Settings((Frames.SettingInitialWindow, 100), (Frames.SettingInitialWindow, 1)), Whole(1, Bytes(9))], $"{Ack}; HEADERS 1 200; DATA 1 1"),
        ["6.7 acknowledgement gets no response"] = ([Frame(Frames.Ping, Frames.Ack, 0, new byte[8])], Nothing),
        ["6.8 GOAWAY on a stream"] = ([Frame(Frames.GoAway, 0, 1, new byte[8])], ProtocolError),
        ["6.8 open request completes after GOAWAY"] = ([Begin(1, Read), Frame(Frames.GoAway, 0, 0, new byte[8]), Data(1, 1, isLast: true)], Served),
        ["6.9 increment of 0 on a stream"] = ([Begin(1, Hold), Credit(1, 0)], ProtocolError),
        ["6.9 short WINDOW_UPDATE"] = ([Frame(Frames.WindowUpdate, 0, 0, 0, 0, 1)], FrameSizeError),
        ["6.9.1 largest windows"] = ([Begin(1, Hold), Credit(0, WindowMax - Frames.DefaultWindow), Credit(1, WindowMax - Frames.DefaultWindow)], Nothing),
        ["6.9.1 stream window overflows"] = ([Begin(1, Hold), Credit(1, WindowMax), Whole(3, Now)], "RST 1 FLOW_CONTROL_ERROR; HEADERS 3 200 end"),
        ["6.9.1 stream waits for its window, then for the connection's"] = (
            [Whole(1, Bytes(Frames.DefaultWindow + 3)), Credit(0, 1), Credit(1, 3), Credit(0, 2)],
            "HEADERS 1 200; DATA 1 16384; DATA 1 16384; DATA 1 16384; DATA 1 16383; DATA 1 1; DATA 1 2; DATA 1 0 end"),
        ["6.9.2 larger initial window applies after its acknowledgement"] = (
            [InitialWindow(0), Whole(1, Bytes(9)), Credit(0, 1), InitialWindow(4)], $"{Ack}; HEADERS 1 200; {Ack}; DATA 1 4"),
        ["6.9.2 window becomes negative"] = (
            [InitialWindow(3), Whole(1, Bytes(9)), InitialWindow(1), Credit(1, 2), Credit(1, 1)], $"{Ack}; HEADERS 1 200; DATA 1 3; {Ack}; DATA 1 1"),
        ["6.9.2 initial window overflows a stream's"] = ([Begin(1, Hold), Credit(1, 1), InitialWindow(WindowMax)], "GOAWAY FLOW_CONTROL_ERROR"),
        ["6.9.2 overridden initial window overflows a stream's"] = (
            [Begin(1, Hold), Credit(1, 1), Settings((Frames.SettingInitialWindow, WindowMax), (Frames.SettingInitialWindow, 1))], "GOAWAY FLOW_CONTROL_ERROR"),
        ["6.10 empty fragments"] = (
            [Frame(Frames.Headers, Frames.EndStream, 1), Frame(Frames.Continuation, 0, 1, HeadOf(Now)), Frame(Frames.Continuation, Frames.EndHeaders, 1)], Served),
        ["6.10 CONTINUATION on another stream"] = ([Frame(Frames.Headers, 0, 1), Frame(Frames.Continuation, Frames.EndHeaders, 3, HeadOf(Now))], ProtocolError),
        ["6.10 CONTINUATION after END_HEADERS"] = ([Begin(1, Hold), Frame(Frames.Continuation, Frames.EndHeaders, 1)], ProtocolError),
        ["6.10 unknown frame in a block"] = ([Frame(Frames.Headers, 0, 1), Frame(0x42, 0, 1), Frame(Frames.Continuation, Frames.EndHeaders, 1, HeadOf(Now))], ProtocolError),
        ["7 unknown error code"] = ([Begin(1, Hold), Frame(Frames.ResetStream, 0, 1, Number(0xFF))], Nothing),

        ["8.1 trailers"] = ([Begin(1, Read), Data(1, 1), Trailers(1)], Served),
        ["8.1 trailers without END_STREAM"] = ([Begin(1, Hold), Frame(Frames.Headers, Frames.EndHeaders, 1, Fields([("a", "b")]))], Malformed),
        ["8.1 pseudo-header in trailers"] = ([Begin(1, Hold), Trailers(1, ":method")], Malformed),
        ["8.1 upper case in trailers"] = ([Begin(1, Hold), Trailers(1, "A")], Malformed),
        ["8.1 too many trailers"] = ([Begin(1, Hold), Block(1, Fields(Enumerable.Repeat(("a", "b"), RequestHeadReader.FieldsMax + 1)))], Malformed),
        ["8.1.1 content-length without the padding"] = ([Begin(1, Read, Length4), Frame(Frames.Data, Frames.Padded, 1, 2, 7, 0, 0), Data(1, 3, isLast: true)], Served),
        ["8.1.1 content-length of 0"] = ([Whole(1, Read, ("content-length", "0"))], Served),
        ["8.1.1 body too long"] = ([Begin(1, Hold, Length4), Data(1, 3), Data(1, 2)], Malformed),
        ["8.1.1 body too short"] = ([Begin(1, Read, Length4), Data(1, 3, isLast: true)], Malformed),
        ["8.1.1 body too short before trailers"] = ([Begin(1, Read, Length4), Data(1, 3), Trailers(1)], Malformed),
        ["8.1.1 body missing"] = ([Whole(1, Now, Length4)], Malformed),
        ["8.1.1 content-length does not outlive its request"] = (
            [Begin(1, Read, Length4), Data(1, 4, isLast: true), Begin(3, Read), Data(3, 9, isLast: true)], $"{Served}; HEADERS 3 200 end"),
        ["8.2.2 response drops what HTTP/2 forbids"] = ([Whole(1, Http1Headers)], "HEADERS 1 200 x-text=[a  b] end"),

        ["HPACK 2.3.3 index beyond the table"] = ([Block(1, [.. HeadOf(Now), 0xBE])], CompressionError),
        ["HPACK 2.3.3 name index beyond the table"] = ([Block(1, [.. HeadOf(Now), 0x7E, 0])], CompressionError),
        ["HPACK 4.2 two size updates"] = ([Block(1, [0x20, 0x3F, 0xE1, 0x1F, .. HeadOf(Now)])], Served),
        ["HPACK 4.2 size update after a field"] = ([Block(1, [.. HeadOf(Now), 0x21])], CompressionError),
        ["HPACK 4.4 oversized entry empties the table"] = (
            [Block(1, [.. HeadOf(Now), 0x40, 1, (byte)'a', 0, 0x40, .. Fields([("b", new string('v', 4096))])[1..], 0xBE])], CompressionError),
        ["HPACK 5.1 integer too long"] = ([Block(1, [0xFF, 0x80, 0x80, 0x80, 0x80, 0x80, 0])], CompressionError),
        ["HPACK 5.2 string cut off"] = ([Block(1, [.. HeadOf(Now), 0, 1, (byte)'a', 5, 0])], CompressionError),
        ["HPACK 5.2 padding of a whole byte"] = ([Block(1, [.. HeadOf(Now), 0, 1, (byte)'a', 0x82, 0x1F, 0xFF])], CompressionError),
        ["HPACK 5.2 padding of zeros"] = ([Block(1, [.. HeadOf(Now), 0, 1, (byte)'a', 0x81, 0x18])], CompressionError),
        ["HPACK 5.2 end-of-string symbol"] = ([Block(1, [.. HeadOf(Now), 0, 1, (byte)'a', 0x84, 0xFF, 0xFF, 0xFF, 0xFF])], CompressionError),
        ["HPACK 6.1 index 0"] = ([Block(1, [.. HeadOf(Now), 0x80])], CompressionError),
        ["HPACK 6.2.3 never-indexed field"] = ([Block(1, [.. HeadOf(Now), 0x10, 1, (byte)'a', 0x81, 0x1F])], Served),
        ["HPACK 6.3 table larger than allowed"] = ([Block(1, [0x3F, 0xE2, 0x1F, .. HeadOf(Now)])], CompressionError),
    };

    [Fact]
    public async Task Frames_get_the_response_that_the_rfc_requires()
    {
        var wrong = new List<string>();
        foreach ((string name, (byte[][] packets, string expected)) in Cases)
        {
            await using MemoryConnection connection = await OpenAsync();
            string actual = await connection.ExchangeAsync(packets);
            if (actual != expected)
            {
                wrong.Add($"{name}: expected \"{expected}\", got \"{actual}\"");
            }
        }

        Assert.True(wrong.Count == 0, string.Join('\n', wrong));
    }

    [Fact]
    public async Task Preface_that_is_wrong_or_lacks_its_settings_closes_the_connection()
    {
        byte[][] prefaces =
        [
            "PRI * HTTP/2.0\r\n\r\nXX\r\n\r\n"u8.ToArray(),
            [.. Frames.Preface, .. Ping()],
            [.. Frames.Preface, .. Frame(Frames.Settings, Frames.Ack, 0)],
        ];
        foreach (byte[] preface in prefaces)
        {
            await using var connection = new MemoryConnection();
            Assert.Equal(ProtocolError, await connection.ExchangeAsync(preface));
        }
    }

    [Fact]
    public async Task Smaller_header_table_is_confirmed_in_the_next_block_only()
    {
        await using MemoryConnection connection = await OpenAsync();

        await connection.ExchangeAsync(Settings((Frames.SettingHeaderTableSize, 100)), Whole(1, Now));
        Assert.Equal([0x20, 0x88], connection.LastBlock);
        await connection.ExchangeAsync(Whole(3, Now));
        Assert.Equal([0x88], connection.LastBlock);
    }

    [Theory]
    [InlineData("the rest of the body", "")]
    [InlineData("a body that is too long", Malformed)]
    [InlineData("invalid trailers", Malformed)]
    [InlineData("a window overflow", "RST 1 FLOW_CONTROL_ERROR")]
    [InlineData("a cancellation", "")]
    [InlineData("much data", "RST 1 NO_ERROR")]
    public async Task Http_request_is_still_validated_after_an_early_response(string sent, string expected)
    {
        await using MemoryConnection connection = await WithEarlyResponseAsync(sent == "much data" ? "1000000" : "4");
        byte[] frames = sent switch
        {
            "the rest of the body" => Data(1, 4, isLast: true),
            "a body that is too long" => Data(1, 5),
            "invalid trailers" => Trailers(1, ":path"),
            "a window overflow" => Credit(1, WindowMax),
            "a cancellation" => Cancel(1),
            _ => Repeat(5, static _ => Data(1, Frames.DefaultFrameBytesMax)),
        };

        Assert.Equal(expected, await connection.ExchangeAsync(frames));
        Assert.Equal(Nothing, connection.Pass(5) + await connection.ExchangeAsync());
    }

    [Fact]
    public async Task Http_request_that_does_not_end_after_an_early_response_is_reset()
    {
        await using MemoryConnection connection = await WithEarlyResponseAsync("4");

        Assert.Equal(Nothing, connection.Pass(1) + await connection.ExchangeAsync());
        Assert.Equal("RST 1 NO_ERROR", connection.Pass(1) + await connection.ExchangeAsync());
    }

    private static async Task<MemoryConnection> WithEarlyResponseAsync(string contentLength)
    {
        MemoryConnection connection = await OpenAsync();
        await connection.SendAsync(Frame(
            Frames.Headers, Frames.EndHeaders, 1, Fields([(":method", "POST"), (":scheme", "http"), (":path", Now), ("content-length", contentLength)])));
        Assert.Equal(Served, await connection.NextAsync());
        return connection;
    }

    private static byte[] Trailers(int stream, string name = "checksum") => Block(stream, Fields([(name, "x")]));
}
