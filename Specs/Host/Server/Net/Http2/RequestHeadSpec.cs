using ActorEtcd.Host.Server.Net.Http2;
using Xunit;
using static ActorEtcd.Specs.Host.Server.Net.Http2.Http2Client;

namespace ActorEtcd.Specs.Host.Server.Net.Http2;

public sealed class RequestHeadSpec
{
    [Theory]
    [InlineData("127.0.0.1:2379", "127.0.0.1:2379")]
    [InlineData("http://127.0.0.1:2379", "127.0.0.1:2379")]
    [InlineData("https://[::1]:2379/", "[::1]:2379")]
    [InlineData("/run/etcd.sock", "localhost")]
    [InlineData("unix:///run/etcd.sock", "localhost")]
    public void Host_is_the_authority_that_the_client_sent(string authority, string expected)
    {
        RequestHead head = Read([(":method", "GET"), (":scheme", "http"), (":path", "/"), (":authority", authority), ("host", "other")]);
        Assert.Equal(expected, head.Headers["Host"]);
    }

    [Theory]
    [InlineData("/v2/keys/a%20b%2Fc?wait=true", "/v2/keys/a b%2Fc", "?wait=true")]
    [InlineData("/%C3%A4", "/ä", "")]
    [InlineData("/a%2", "/a%2", "")]
    public void Escapes_of_a_path_are_undone_but_for_slashes(string target, string path, string query)
    {
        RequestHead head = Read([(":method", "GET"), (":scheme", "http"), (":path", target)]);
        Assert.Equal((target, path, query), (head.Target, head.Path, head.Query));
    }

    [Fact]
    public void Header_that_comes_twice_has_both_values()
    {
        RequestHead head = Read([(":method", "GET"), (":scheme", "http"), (":path", "/"), ("a", "1"), ("cookie", "b=2"), ("a", "3"), ("cookie", "c=4")]);
        Assert.Equal("1,3", head.Headers["A"].ToString());
        Assert.Equal("b=2; c=4", head.Headers["Cookie"]);
    }

    [Fact]
    public void Same_bytes_mean_the_same_only_while_the_table_stays()
    {
        var reader = new RequestHeadReader();

        // Insert a path into the HPACK dynamic table, then refer to it by index.
        byte[] insert = [0x82, 0x86, 0x44, 2, (byte)'/', (byte)'a'];
        byte[] again = [0x82, 0x86, 0xBE];
        Assert.Equal("/a", reader.Read(insert)?.Path);
        RequestHead? first = reader.Read(again);
        Assert.Same(first, reader.Read(again));
        Assert.Equal("/a", first?.Path);

        Assert.Equal("/b", reader.Read([0x82, 0x86, 0x44, 2, (byte)'/', (byte)'b'])?.Path);
        Assert.Equal("/b", reader.Read(again)?.Path);
    }

    [Fact]
    public void Large_header_that_is_named_again_and_again_is_refused()
    {
        var reader = new RequestHeadReader();
        byte[] large = [0x40, 1, (byte)'x', 127, 0x81, 0x17, .. new byte[3072].Select(static _ => (byte)'v')];
        Assert.True(reader.ReadTrailers(large));
        Assert.Null(reader.Read([0x82, 0x86, 0x84, .. Enumerable.Repeat((byte)0xBE, 10_000)]));
        Assert.NotNull(reader.Read([0x82, 0x86, 0x84, 0xBE]));
    }

    [Fact]
    public void Cookies_repeated_by_index_are_joined_in_one_pass()
    {
        const int Repeats = 120;
        const int CookieBytes = 400;
        var reader = new RequestHeadReader();
        byte[] insert = [0x40, .. Fields([("cookie", new string('c', CookieBytes))])[1..]];
        byte[] block = [0x82, 0x86, 0x84, .. Enumerable.Repeat((byte)0xBE, Repeats)];
        Assert.NotNull(reader.Read([0x82, 0x86, 0x84, .. insert]));

        long before = GC.GetAllocatedBytesForCurrentThread();
        RequestHead? head = reader.Read(block);
        long allocated = GC.GetAllocatedBytesForCurrentThread() - before;

        Assert.Equal((Repeats * (CookieBytes + 2)) - 2, head?.Headers["cookie"].ToString().Length);
        Assert.InRange(allocated, 0, 4 * Repeats * CookieBytes * sizeof(char));
    }

    internal static RequestHead Read(params (string Name, string Value)[] fields)
        => new RequestHeadReader().Read(Fields(fields))!;
}
