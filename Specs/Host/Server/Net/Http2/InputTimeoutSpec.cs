using ActorEtcd.Host.Client.Http2;
using ActorEtcd.Host.Server.Net.Http2;
using Xunit;
using static ActorEtcd.Specs.Host.Server.Net.Http2.Http2Client;
using static ActorEtcd.Specs.Host.Server.Net.Http2.MemoryConnection;

namespace ActorEtcd.Specs.Host.Server.Net.Http2;

/// <summary>Clients that begin something and do not finish it.</summary>
public sealed class InputTimeoutSpec
{
    private const int Limit = InputTimeouts.TicksMax;
    private const string TimedOut = "GOAWAY PROTOCOL_ERROR";

    [Theory]
    [InlineData(0, TimedOut)]
    [InlineData(16, TimedOut)]
    [InlineData(24, TimedOut)]
    [InlineData(33, "GOAWAY SETTINGS_TIMEOUT")]
    public async Task Unfinished_handshake_times_out(int bytes, string expected)
    {
        byte[] preface = [.. Frames.Preface, .. Settings()];
        await using var connection = new MemoryConnection();
        await connection.SendAsync(preface[..bytes]);

        Assert.DoesNotContain("GOAWAY", connection.Pass(Limit - 1), StringComparison.Ordinal);
        Assert.Equal(expected, connection.Pass(1));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Header_block_times_out_although_bytes_keep_arriving(bool isInContinuations)
    {
        await using MemoryConnection connection = await OpenAsync();
        Assert.Empty(connection.Pass(2 * Limit));
        await connection.SendAsync(isInContinuations ? Frame(Frames.Headers, 0, 1) : Whole(1, Now)[..Frames.HeaderSize]);
        for (int second = 1; second < Limit; second++)
        {
            Assert.Empty(connection.Pass(1));
            await connection.SendAsync(isInContinuations ? Frame(Frames.Continuation, 0, 1, 0x90) : [0x90]);
        }

        Assert.Equal(TimedOut, connection.Pass(1));
    }

    [Fact]
    public async Task Slow_upload_whose_reads_all_end_within_a_frame_is_served()
    {
        byte[] frame = Data(1, 10);
        await using MemoryConnection connection = await OpenAsync();
        await connection.SendAsync([.. Begin(1, Read), .. frame[..12]]);
        for (int round = 0; round < 3; round++)
        {
            Assert.Empty(connection.Pass(Limit - 1));
            await connection.SendAsync([.. frame[12..], .. frame[..12]]);
        }

        Assert.Equal("HEADERS 1 200 end", await connection.ExchangeAsync(frame[12..], Data(1, 0, isLast: true)));
    }

    [Fact]
    public async Task Pause_of_the_server_is_not_blamed_on_the_client()
    {
        byte[] request = Whole(1, Now);
        await using MemoryConnection connection = await OpenAsync();
        await connection.SendAsync(request[..20]);

        connection.Time.Advance(TimeSpan.FromSeconds(10 * Limit));

        Assert.Equal("HEADERS 1 200 end", await connection.ExchangeAsync(request[20..]));
    }

    [Fact]
    public async Task Input_that_backpressure_leaves_unread_does_not_time_out()
    {
        const int Size = 1 << 20;
        byte[] request = Whole(3, Now);
        await using var connection = new MemoryConnection([.. Frames.Preface, .. InitialWindow(Size), .. Credit(0, Size), .. Whole(1, Bytes(Size)), .. request[..20]]);

        connection.Pass(Limit);
        connection.ResumeReading();

        Assert.EndsWith("HEADERS 3 200 end", await connection.ExchangeAsync(request[20..]), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Connection_is_aborted_when_the_goaway_cannot_be_sent()
    {
        await using MemoryConnection connection = await OpenAsync();
        await connection.SendAsync(Frame(Frames.Headers, 0, 1));
        connection.StopReading();

        connection.Pass(Limit);
        Assert.False(connection.IsAborted);
        connection.Pass(1);
        Assert.True(connection.IsAborted);
    }
}
