using System.Threading.Channels;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Specs.Processes.Host.Tools.GrpcProxy;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Google.Protobuf;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Tools.Ctl;

/// <summary>Several watches on one stream, as in <c>watch -i</c>.</summary>
public sealed class CtlWatchesSpec
{
    [Theory]
    [InlineData(ServerKind.Etcd, false)]
    [InlineData(ServerKind.Etcd, true)]
    [InlineData(ServerKind.ActorEtcd, false)]
    [InlineData(ServerKind.ActorEtcd, true)]
    public async Task Each_watch_gets_its_own_events_or_refusal_also_after_a_cut(ServerKind kind, bool isProxied)
    {
        await using var server = await SingleServer.StartAsync(kind);
        await using var proxy = isProxied ? await ProxyProcess.StartAsync(kind, server.Process.Endpoint) : null;
        using var link = new TcpProxy(proxy?.Port ?? server.Process.Settings.ClientPort);
        await using var client = ClusterClient.Create(new() { Endpoints = [ClientEndpoint.Parse(link.Url)] });
        using var stop = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        using var session = new WatchSession();
        string[] keys = [.. Enumerable.Range(0, 10).Select(static number => $"key{number}")];
        var seen = keys.Append("reversed").ToDictionary(key => key, _ => Channel.CreateUnbounded<WatchResponse>());
        foreach (var key in (string[])[.. keys[..5], "reversed", .. keys[5..]])
        {
            var end = ByteString.CopyFromUtf8(key == "reversed" ? "a" : "");
            await session.AddAsync(
                new() { Key = ByteString.CopyFromUtf8(key), RangeEnd = end, StartRevision = 1 },
                response => seen[key].Writer.WriteAsync(response).AsTask());
        }

        var running = session.RunAsync(client, stop.Token);
        foreach (var value in (string[])["before", "after"])
        {
            foreach (var key in keys)
            {
                var put = new PutRequest { Key = ByteString.CopyFromUtf8(key), Value = ByteString.CopyFromUtf8(value) };
                await server.Channel.UnaryAsync(EtcdMethods.Put, put);
                var changed = Assert.Single((await seen[key].Reader.ReadAsync(stop.Token)).Events).Kv;
                Assert.Equal((put.Key, put.Value), (changed.Key, changed.Value));
            }

            link.Cut();
            link.Heal();
        }

        Assert.True((await seen["reversed"].Reader.ReadAsync(stop.Token)).Canceled);
        await stop.CancelAsync();
        await running;
        Assert.All(seen.Values, static responses => Assert.Equal(0, responses.Reader.Count));
    }
}
