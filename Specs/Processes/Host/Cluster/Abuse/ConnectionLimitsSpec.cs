using System.Diagnostics;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Runtime.Versioning;
using System.Security.Authentication;
using System.Text;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Client.Http2;
using ActorEtcd.Specs.Host.Server.Net.Http2;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;
using static ActorEtcd.Specs.Host.Server.Net.Http2.Http2Client;
using static ActorEtcd.Specs.Processes.Host.Cluster.Abuse.SmallHeapCluster;

namespace ActorEtcd.Specs.Processes.Host.Cluster.Abuse;

/// <summary>Exceeds the limits and deadlines of a client's connection on a 256 MiB heap.</summary>
[Collection(AloneCollection.Name)]
public sealed class ConnectionLimitsSpec
{
    private static readonly byte[] WatchHead = HeadOf("/etcdserverpb.Watch/Watch");

    [Fact]
    public async Task Stream_beyond_the_concurrency_limit_is_refused()
    {
        await using var member = await SmallHeapMember.StartAsync("--max-concurrent-streams=10");
        await using Http2Client client = await ConnectAsync(member.EndPoint);

        await client.SendAsync([.. AbusePattern.Ids(11).SelectMany(static id => Frame(Frames.Headers, Frames.EndHeaders, id, WatchHead))]);

        Assert.Equal([$"frame {Frames.ResetStream}: {Frames.ErrorRefusedStream:X8}"], (await client.ResponseAsync(21)).Headers);
        await member.AssertServesAsync();
    }

    [Fact]
    public async Task Floods_of_frames_end_their_connection()
    {
        await using var member = await SmallHeapMember.StartAsync();
        Func<int, byte[]>[] floods =
        [
            static _ => Frame(Frames.Ping, 0, 0, new byte[8]),
            static _ => Frame(Frames.Settings, 0, 0),
            static id => Frame(id == 1 ? Frames.Headers : Frames.Continuation, 0, 1),
            static id => Frame(Frames.Headers, Frames.EndHeaders, id, Fields(("no-pseudo-headers", "1"))),
        ];
        foreach (Func<int, byte[]> frame in floods)
        {
            await using Http2Client client = await ConnectAsync(member.EndPoint);
            Task sending = client.SendAsync([.. AbusePattern.Ids(200_000).SelectMany(frame)]).AsTask();

            Exception? failure = await Record.ExceptionAsync(async () =>
            {
                while (await client.ReceiveAsync() is { Type: not Frames.GoAway })
                {
                }
            });

            // The member closes with input unread, so a reset can overtake the GOAWAY. Without either, the read times out.
            Assert.True(failure is null or IOException, $"{failure}");
            await sending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }

        await member.AssertServesAsync();
    }

    [Fact]
    [SupportedOSPlatform("linux")]
    public async Task Low_soft_limit_of_open_files_is_raised()
    {
        await using var member = await SmallHeapMember.StartAsync(static settings =>
        {
            ProcessStartInfo program = ActorEtcdProcess.Executable();
            string script = settings.DataDir + ".sh";
            string command = string.Join(' ', program.ArgumentList.Prepend(program.FileName).Select(static word => $"'{word}'"));
            File.WriteAllText(script, $"#!/bin/sh\nulimit -Sn 256 && exec {command} \"$@\"\n");
            new FileInfo(script).UnixFileMode |= UnixFileMode.UserExecute;
            return settings with { Binary = () => script };
        });

        Assert.InRange(await MetricAsync(member.Process, "actor_etcd_client_connections_limit"), 257, HeapBytes / (256 * 1024));
    }

    [LongFact]
    public async Task Tls_connections_beyond_the_budget_are_closed()
    {
        int port = FreePorts.Next();
        await using var member = await SmallHeapMember.StartAsync(settings => WithTlsPort(settings, port));
        var clients = new List<Http2Client>();
        try
        {
            Exception refusal = await Assert.ThrowsAnyAsync<Exception>(async () =>
            {
                while (clients.Count < 2000)
                {
                    clients.Add(await ConnectAsync(new IPEndPoint(IPAddress.Loopback, port), new SslClientAuthenticationOptions
                    {
                        ApplicationProtocols = [SslApplicationProtocol.Http2],
                        RemoteCertificateValidationCallback = static (_, certificate, _, _) => certificate is not null,
                    }));
                    await clients[^1].SendAsync(Frame(Frames.Headers, Frames.EndHeaders, 1, WatchHead));
                }
            });

            Assert.True(refusal is IOException or AuthenticationException, refusal.ToString());
            Assert.InRange(clients.Count, 800, HeapBytes / (256 * 1024));
        }
        finally
        {
            await Task.WhenAll(clients.Select(static client => client.DisposeAsync().AsTask()));
        }

        await member.AssertServesAsync();
    }

    /// <summary>Takes five minutes, the longest deadline. The cases run at the same time, each with its own member.</summary>
    [LongFact]
    public Task Client_that_keeps_the_member_waiting_runs_into_a_deadline()
    {
        AbusePattern incomplete = AbusePattern.All["incomplete requests"];
        return Task.WhenAll(
            ClosedAsync([]),
            ClosedAsync([0x16, 3, 1], isTls: true),
            ClosedAsync(incomplete.Bytes()[..^100]),
            ClosedAsync(Post(length: 1000)),
            ClosedAsync(Post(length: 50_000_000)),
            EndedAsync("timeout", 1, incomplete.Bytes(), seconds: 120),
            EndedAsync("timeout", incomplete.Connections, incomplete.Bytes(), seconds: 50),
            EndedAsync("timeout", 1, AbusePattern.Calls(1, "KV/Range", Range("large")), seconds: 400),
            EndedAsync("idle", 29, "GET /version HTTP/1.1\r\nHost: localhost\r\n\r\n"u8.ToArray(), seconds: 120, "--max-client-connections=36"));

        static byte[] Post(int length) => Encoding.ASCII.GetBytes($"POST /v3/kv/put HTTP/1.1\r\nHost: localhost\r\nContent-Length: {length}\r\n\r\n{{");
    }

    private static MemberSettings WithTlsPort(MemberSettings settings, int port)
        => settings with { ExtraArguments = ["--auto-tls", $"--listen-client-urls={settings.ClientUrl},https://127.0.0.1:{port}"] };

    private static async Task ClosedAsync(byte[] bytes, bool isTls = false)
    {
        int tlsPort = FreePorts.Next();
        await using var member = await SmallHeapMember.StartAsync(settings => WithTlsPort(settings, tlsPort));
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, isTls ? tlsPort : member.EndPoint.Port);
        await client.GetStream().WriteAsync(bytes);

        // A reset is as good as an orderly close.
        Exception? failure = await Record.ExceptionAsync(() => client.GetStream().CopyToAsync(Stream.Null).WaitAsync(Within));

        Assert.True(failure is null or IOException, $"after {bytes.Length} bytes: {failure}");
        await member.AssertServesAsync();
    }

    private static async Task EndedAsync(string reason, int connections, byte[] bytes, int seconds, params string[] flags)
    {
        await using var member = await SmallHeapMember.StartAsync(flags);
        await using var client = new RetryingClient([member.Process]);
        await client.UntilDoneAsync(EtcdMethods.Put, Put("large", 1_000_000), Within);
        await using var abuser = new Abuser();
        await abuser.StartAsync(member.Process, connections, bytes);

        await Poll.UntilAsync($"a {reason} among {connections} connections with {bytes.Length} bytes", TimeSpan.FromSeconds(seconds), async () =>
            await MetricAsync(member.Process, $"actor_etcd_client_terminations_total{{reason=\"{reason}\"}}") > 0);
        await member.AssertServesAsync();
    }
}
