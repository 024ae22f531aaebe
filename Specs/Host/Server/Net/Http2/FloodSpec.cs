using ActorEtcd.Host.Client.Http2;
using ActorEtcd.Host.Server.Net.Http2;
using Microsoft.Extensions.Time.Testing;
using Xunit;
using static ActorEtcd.Specs.Host.Server.Net.Http2.Http2Client;
using static ActorEtcd.Specs.Host.Server.Net.Http2.MemoryConnection;

namespace ActorEtcd.Specs.Host.Server.Net.Http2;

/// <summary>Floods close the connection, and busy clients do not. The clock is frozen, which is the hardest case for a busy client.</summary>
public sealed class FloodSpec
{
    private const string Calm = "GOAWAY ENHANCE_YOUR_CALM";
    private const int ManyStreams = FloodGuard.WastedStreamsBurst + 2_000;
    private const int Batch = 500;

    // GET, http, /, and content-type: application/grpc with an indexed name. The handler of this path responds at once.
    private static readonly byte[] ShortHead = [0x82, 0x86, 0x84, 0x0F, 0x10, 16, .. "application/grpc"u8];

    [Theory]
    [InlineData("PING")]
    [InlineData("PING acknowledgement")]
    [InlineData("SETTINGS")]
    [InlineData("SETTINGS acknowledgement")]
    [InlineData("WINDOW_UPDATE")]
    [InlineData("WINDOW_UPDATE of a stream")]
    [InlineData("PRIORITY")]
    [InlineData("RST_STREAM")]
    [InlineData("GOAWAY")]
    [InlineData("empty DATA")]
    [InlineData("padding")]
    [InlineData("trailers of a reset stream")]
    [InlineData("unknown type")]
    public async Task Flood_of_frames_without_content_closes_the_connection(string kind)
    {
        byte[] frame = kind switch
        {
            "PING" => Ping(),
            "PING acknowledgement" => Frame(Frames.Ping, Frames.Ack, 0, new byte[8]),
            "SETTINGS" => Settings(),
            "SETTINGS acknowledgement" => Frame(Frames.Settings, Frames.Ack, 0),
            "WINDOW_UPDATE" => Credit(0, 1),
            "WINDOW_UPDATE of a stream" => Credit(1, 1),
            "PRIORITY" => Priority(1),
            "RST_STREAM" => Cancel(1),
            "GOAWAY" => Frame(Frames.GoAway, 0, 0, new byte[8]),
            "empty DATA" => Data(1, 0),
            "padding" => Frame(Frames.Data, Frames.Padded, 1, 1, 0),
            "trailers of a reset stream" => Block(3, []),
            _ => Frame(0x42, 0, 0),
        };
        await using MemoryConnection connection = await OpenAsync();
        await connection.ExchangeAsync(Begin(1, Hold), Begin(3, Now));

        Assert.DoesNotContain("GOAWAY", await connection.ExchangeAsync(Repeat(FloodGuard.OverheadBurst - 100, _ => frame)), StringComparison.Ordinal);
        Assert.EndsWith(Calm, await connection.ExchangeAsync(Repeat(200, _ => frame)), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Settings_count_by_their_entries()
    {
        await using MemoryConnection connection = await OpenAsync();

        Assert.Equal(Calm, await connection.ExchangeAsync(Settings([.. Enumerable.Repeat((Frames.SettingInitialWindow, 1u), FloodGuard.OverheadBurst)])));
    }

    [Fact]
    public async Task Empty_continuations_count_across_requests()
    {
        await using MemoryConnection connection = await OpenAsync();
        byte[] requests = Repeat(3, static id =>
        [
            .. Frame(Frames.Headers, Frames.EndStream, id, HeadOf(Now)),
            .. Repeat(1000, _ => Frame(Frames.Continuation, 0, id)),
            .. Frame(Frames.Continuation, Frames.EndHeaders, id),
        ]);

        Assert.EndsWith(Calm, await connection.ExchangeAsync(requests), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("cancelled at once")]
    [InlineData("reset by a provoked error")]
    [InlineData("malformed")]
    [InlineData("too large")]
    public async Task Flood_of_wasted_streams_closes_the_connection(string kind)
    {
        byte[] tooLarge = [.. Enumerable.Repeat((byte)0x90, RequestHeadReader.FieldsMax + 1)];
        await using MemoryConnection connection = await OpenAsync();
        byte[] flood = Repeat(ManyStreams, id => kind switch
        {
            "cancelled at once" => [.. Short(id), .. Cancel(id)],
            "reset by a provoked error" => [.. Short(id), .. Credit(id, int.MaxValue)],
            "malformed" => Frame(Frames.Headers, Frames.EndHeaders, id),
            _ => Frame(Frames.Headers, Frames.EndHeaders | Frames.EndStream, id, tooLarge),
        });

        Assert.EndsWith(Calm, await connection.ExchangeAsync(flood), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Client_that_cancels_every_running_call_stays_connected()
    {
        byte[] head = HeadOf(Bytes(1));
        await using MemoryConnection connection = await OpenAsync();

        // Without window, each call stays open until it is cancelled.
        await connection.ExchangeAsync(InitialWindow(0));
        for (int first = 1; first < 2 * ManyStreams; first += 2 * Batch)
        {
            string reply = await connection.ExchangeAsync(
                Repeat(Batch, id => Frame(Frames.Headers, Frames.EndHeaders, id, head), first), Repeat(Batch, Cancel, first));
            Assert.DoesNotContain("RST", reply, StringComparison.Ordinal);
            Assert.DoesNotContain("GOAWAY", reply, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Client_that_adds_control_frames_to_every_call_stays_connected()
    {
        await using MemoryConnection connection = await OpenAsync();
        byte[] calls = Repeat(
            FloodGuard.OverheadBurst,
            static id => [.. Priority(id), .. Short(id), .. Data(id, 0, isLast: true), .. Credit(id, 5), .. Credit(0, 5), .. Ping()]);

        Assert.DoesNotContain("GOAWAY", await connection.ExchangeAsync(calls), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Client_that_acknowledges_a_large_response_late_and_in_small_pieces_stays_connected()
    {
        const int Size = 2 << 20;
        const int Piece = 512;
        await using MemoryConnection connection = await OpenAsync();
        string response = await connection.ExchangeAsync(InitialWindow(Size), Credit(0, Size), Whole(1, Bytes(Size)));
        Assert.EndsWith("DATA 1 0 end", response, StringComparison.Ordinal);

        Assert.Empty(await connection.ExchangeAsync(Repeat(Size / Piece, static _ => [.. Credit(0, Piece), .. Credit(1, Piece)])));
    }

    [Fact]
    public void Client_that_cancels_half_of_its_calls_at_once_is_never_refused()
    {
        var guard = new FloodGuard(new FakeTimeProvider());

        Assert.Null(Record.Exception(() =>
        {
            for (int pair = 0; pair < 5 * FloodGuard.WastedStreamsBurst; pair++)
            {
                guard.StreamOpened();
                guard.StreamOpened();
                guard.CountWastedStream();
            }
        }));
    }

    [Fact]
    public void Allowance_refills_with_time_up_to_the_burst()
    {
        var time = new FakeTimeProvider();
        var guard = new FloodGuard(time);
        guard.CountOverhead(FloodGuard.OverheadBurst);
        for (int second = 0; second < 100; second++)
        {
            time.Advance(TimeSpan.FromSeconds(1));
            guard.CountOverhead(FloodGuard.OverheadPerSecond);
        }

        time.Advance(TimeSpan.FromDays(1));
        guard.CountOverhead(FloodGuard.OverheadBurst);

        Assert.Equal(Frames.ErrorEnhanceYourCalm, Assert.Throws<Http2Exception>(() => guard.CountOverhead()).Code);
    }

    private static byte[] Short(int stream) => Frame(Frames.Headers, Frames.EndHeaders, stream, ShortHead);
}
