using System.Net;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Client.Http2;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Specs.Host.Server.Api.Grpc;
using ActorEtcd.Specs.Host.Server.Net.Http2;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Support;
using Google.Protobuf;
using Xunit;
using static ActorEtcd.Specs.Host.Tools.Diagnose.DiagnoseTool;

namespace ActorEtcd.Specs.Host.Tools.Diagnose;

/// <summary>Clients that lose something although the member fails none of their calls.</summary>
public sealed partial class DiagnoseSpec
{
    [Theory]
    [InlineData(true, "findings", "lost_leases")]
    [InlineData(false, "notes", "abandoned_leases")]
    public async Task Renewed_lease_that_expires_is_a_finding_only_while_its_stream_is_open(
        bool staysOpen, string field, string cause)
    {
        await StartAsync(["m1"]);
        await using var channel = await ConnectAsync();
        await using var holder = await Http2Client.ConnectAsync(new(IPAddress.Loopback, _ports["m1"].Client));
        var stream = -1;

        await UntilShownAsync(field, cause, async () =>
        {
            var lease = (await channel.UntilDoneAsync(EtcdMethods.LeaseGrant, new LeaseGrantRequest { TTL = 2 })).ID;
            var put = new PutRequest { Key = ByteString.CopyFromUtf8($"/svc/{lease}"), Lease = lease };
            await channel.UntilDoneAsync(EtcdMethods.Put, put);
            var renewal = new LeaseKeepAliveRequest { ID = lease };
            await BeginAsync(holder, stream += 2, "etcdserverpb.Lease/LeaseKeepAlive", renewal, staysOpen);
        });

        // That run may have read the warnings before the expiry, and the metrics after it.
        var result = await JsonAsync(Endpoints("m1"));
        Assert.Contains("first: /svc/", result.Output, StringComparison.Ordinal);
        Assert.Equal(staysOpen, result.Findings().Contains("lost_leases m1"));
    }

    [Fact]
    public async Task Large_response_is_a_note_unless_its_client_accepts_any_size()
    {
        await StartAsync(["m1"]);
        await using var channel = await ConnectAsync();
        foreach (var key in "abcde")
        {
            var put = new PutRequest(LargePut) { Key = ByteString.CopyFromUtf8($"{key}") };
            await channel.UntilDoneAsync(EtcdMethods.Put, put);
        }

        var all = new RangeRequest { Key = ByteString.CopyFromUtf8("a"), RangeEnd = ByteString.CopyFromUtf8("z") };
        await UntilAsync("", Endpoints("m1"), Patient);
        await channel.AsTool().UntilDoneAsync(EtcdMethods.Range, all);
        Assert.Empty((await JsonAsync(Endpoints("m1"))).Field("notes").EnumerateArray());

        var result = await UntilShownAsync("notes", "large_responses", async () =>
        {
            await using var reader = await Http2Client.ConnectAsync(
                new(IPAddress.Loopback, _ports["m1"].Client), (Frames.SettingInitialWindow, 1 << 30));
            await reader.SendAsync(Http2Client.Frame(Frames.WindowUpdate, 0, 0, Http2Client.Number(1 << 30)));
            await BeginAsync(reader, 1, "etcdserverpb.KV/Range", all, staysOpen: false);
            await reader.ResponseAsync(1);
        });

        Assert.Matches(@"remote: \S*127\.0\.0\.1.*50\d{5} bytes", result.Output);
        Assert.DoesNotContain("large_responses m1", result.Findings());
    }

    [Fact]
    public async Task Watches_that_are_cut_after_the_same_silence_are_a_finding()
    {
        await StartAsync(["m1"]);
        var watch = new WatchRequest { CreateRequest = new() { Key = LargePut.Key } };

        await UntilShownAsync("findings", "idle_timeout", async () =>
        {
            await using var client = await Http2Client.ConnectAsync(new(IPAddress.Loopback, _ports["m1"].Client));
            await BeginAsync(client, 1, "etcdserverpb.Watch/Watch", watch, staysOpen: true);
            await IdleAsync(client, TimeSpan.FromSeconds(1.6));
        });
    }

    [Theory]
    [InlineData("v3lockpb.Lock/Lock")]
    [InlineData("v3electionpb.Election/Campaign")]
    public async Task Waits_that_keep_being_given_up_are_a_note(string path)
    {
        await StartAsync(["m1"]);
        await using var client = await Http2Client.ConnectAsync(new(IPAddress.Loopback, _ports["m1"].Client));
        var request = new ActorEtcd.Host.Protos.V3lockpb.LockRequest { Name = LargePut.Key };
        var stream = -1;

        // The first call wins. Both requests have the name as their first field.
        await UntilShownAsync("notes", "lock_waits", async () =>
        {
            await BeginAsync(client, stream += 2, path, request, staysOpen: false);
            await JsonAsync(Endpoints("m1"));
            await client.SendAsync(Http2Client.Frame(Frames.ResetStream, 0, stream, Http2Client.Number(8)));
        });
    }

    /// <summary>Reads until the time is over, as a balancer with an idle timeout does.</summary>
    private static async Task IdleAsync(Http2Client client, TimeSpan timeout)
    {
        await ReadAllAsync().WaitAsync(timeout).ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

        async Task ReadAllAsync()
        {
            while (await client.ReceiveAsync() is not null)
            {
                // No event comes.
            }
        }
    }

    private static async Task BeginAsync(Http2Client client, int stream, string path, IMessage request, bool staysOpen)
    {
        var body = GrpcTestClient.Frame(request.ToByteArray());
        await client.SendAsync(
            Http2Client.Frame(Frames.Headers, Frames.EndHeaders, stream, Http2Client.HeadOf($"/{path}")));
        await client.SendAsync(Http2Client.Frame(Frames.Data, staysOpen ? (byte)0 : Frames.EndStream, stream, body));
    }

    private Task<EtcdctlResult> UntilShownAsync(string field, string cause, Func<Task> lose)
        => Poll.UntilAsync<EtcdctlResult>(cause, TimeSpan.FromSeconds(60), async () =>
        {
            await lose();
            var result = await JsonAsync(Endpoints("m1"));
            return result.Field(field).EnumerateArray().Any(one => $"{one.GetProperty("cause")}" == cause)
                ? result
                : throw new InvalidOperationException(result.All);
        });
}
