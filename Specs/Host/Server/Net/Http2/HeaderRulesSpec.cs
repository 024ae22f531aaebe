using ActorEtcd.Host.Client.Http2;
using ActorEtcd.Host.Server.Net.Http2;
using Xunit;
using static ActorEtcd.Specs.Host.Server.Net.Http2.Http2Client;
using static ActorEtcd.Specs.Host.Server.Net.Http2.MemoryConnection;

namespace ActorEtcd.Specs.Host.Server.Net.Http2;

/// <summary>Which request headers are valid (RFC 9113, sections 8.2 and 8.3), and the limits on their number and size.</summary>
public sealed class HeaderRulesSpec
{
    private const string Get = ":method=GET|:scheme=http|:path=/now|";

    /// <summary>The number of fields in <see cref="Http2Client.HeadOf"/>.</summary>
    private const int HeadFields = 5;

    [Theory]
    [InlineData(":scheme=http|:path=/")]
    [InlineData(":method=GET|:path=/")]
    [InlineData(":method=GET|:scheme=http")]
    [InlineData(":method=|:scheme=http|:path=/")]
    [InlineData(":method=G T|:scheme=http|:path=/")]
    [InlineData(":method=GET|:scheme=|:path=/")]
    [InlineData(":method=GET|:scheme=http|:path=")]
    [InlineData(":method=GET|:scheme=http|:path=a")]
    [InlineData(":method=GET|:scheme=http|:path=*")]
    [InlineData(":method=GET|:scheme=http|:path=/a\r\nb")]
    [InlineData(":method=CONNECT|:scheme=http|:path=/")]
    [InlineData(":method=CONNECT|:authority=a:1")]
    [InlineData(Get + ":method=GET")]
    [InlineData(Get + ":scheme=http")]
    [InlineData(Get + ":authority=a|:authority=a")]
    [InlineData(Get + ":authority=a\nb")]
    [InlineData(Get + ":status=200")]
    [InlineData(Get + "host=a|:authority=a")]
    [InlineData(":authority=a|host=a|" + Get)]
    [InlineData(Get + "host=a|host=b")]
    [InlineData(Get + "=a")]
    [InlineData(Get + "A=a")]
    [InlineData(Get + "a b=a")]
    [InlineData(Get + "a:b=a")]
    [InlineData(Get + "ä=a")]
    [InlineData(Get + "a=b\rc")]
    [InlineData(Get + "connection=close")]
    [InlineData(Get + "keep-alive=1")]
    [InlineData(Get + "proxy-connection=close")]
    [InlineData(Get + "transfer-encoding=chunked")]
    [InlineData(Get + "upgrade=h2c")]
    [InlineData(Get + "te=trailers, deflate")]
    [InlineData(Get + "content-length=")]
    [InlineData(Get + "content-length=-1")]
    [InlineData(Get + "content-length=+1")]
    [InlineData(Get + "content-length=99999999999999999999")]
    [InlineData(Get + "content-length=1|content-length=2")]
    public async Task Malformed_request_is_reset_and_the_connection_stays(string fields)
    {
        await using MemoryConnection connection = await OpenAsync();

        Assert.Equal(
            "RST 1 PROTOCOL_ERROR; HEADERS 3 200 end",
            await connection.ExchangeAsync(Frame(Frames.Headers, Frames.EndHeaders, 1, Encode(fields)), Data(1, 1, isLast: true), Whole(3, Now)));
    }

    [Theory]
    [InlineData(":path=/|:authority=a|:scheme=https|:method=M-SEARCH")]
    [InlineData(":method=OPTIONS|:scheme=http|:path=*")]
    [InlineData(Get + "te=Trailers")]
    [InlineData(Get + "a= b\t")]
    [InlineData(Get + "a=|b=c \td|x_y.z-bin=ä")]
    [InlineData(Get + "content-length=1|content-length=1")]
    public void Unusual_but_valid_request_is_accepted(string fields) => Assert.NotNull(new RequestHeadReader().Read(Encode(fields)));

    [Fact]
    public void Value_with_a_nul_byte_is_refused() => Assert.Null(new RequestHeadReader().Read(Encode(Get + "a=b\0c")));

    [Theory]
    [InlineData(RequestHeadReader.FieldsMax, 200)]
    [InlineData(RequestHeadReader.FieldsMax + 1, 431)]
    [InlineData(25_000, 431)]
    public async Task Request_with_too_many_fields_gets_431(int count, int status)
    {
        await using MemoryConnection connection = await OpenAsync();
        (string, string)[] more = [.. Enumerable.Range(0, count - HeadFields).Select(static at => ($"x{at}", string.Empty))];

        Assert.Equal($"HEADERS 1 {status} end; HEADERS 3 200 end", await connection.ExchangeAsync(Whole(1, Now, more), Whole(3, Now)));
    }

    [Theory]
    [InlineData(0, 200)]
    [InlineData(1, 431)]
    public async Task Request_beyond_the_advertised_size_gets_431(int excess, int status)
    {
        await using MemoryConnection connection = await OpenAsync();
        (string Name, string Value)[] fields = [(":method", "POST"), (":scheme", "http"), (":path", Now), ("content-type", "application/grpc"), ("a", string.Empty)];
        int left = (int)connection.Advertised[Frames.SettingHeaderListBytesMax] - fields.Sum(static field => field.Name.Length + field.Value.Length + 32);
        fields[^1].Value = new string('v', left + excess);

        Assert.Equal($"HEADERS 1 {status} end", await connection.ExchangeAsync(Block(1, Fields(fields))));
    }

    [Fact]
    public async Task Refused_block_still_updates_the_table_and_its_body_is_discarded()
    {
        await using MemoryConnection connection = await OpenAsync();
        byte[] block = [.. HeadOf(Now), .. Enumerable.Repeat((byte)0x90, 1000), 0x40, 1, (byte)'a', 0];

        Assert.Equal(
            "HEADERS 1 431 end; RST 1 NO_ERROR; HEADERS 3 200 end",
            await connection.ExchangeAsync(Frame(Frames.Headers, Frames.EndHeaders, 1, block), Data(1, 1, isLast: true), Block(3, [.. HeadOf(Now), 0xBE])));
    }

    [Theory]
    [InlineData(17, Frames.DefaultFrameBytesMax)]
    [InlineData(1025, 1)]
    public async Task Endless_header_block_closes_the_connection(int continuations, int bytes)
    {
        await using MemoryConnection connection = await OpenAsync();

        Assert.Equal(
            "GOAWAY ENHANCE_YOUR_CALM",
            await connection.ExchangeAsync(Frame(Frames.Headers, 0, 1), Repeat(continuations, _ => Frame(Frames.Continuation, 0, 1, new byte[bytes]))));
    }

    private static byte[] Encode(string fields)
        => Fields(fields.Split('|', StringSplitOptions.RemoveEmptyEntries).Select(static field => field.Split('=')).Select(static parts => (parts[0], parts[1])));
}
