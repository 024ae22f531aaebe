using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Support;
using Google.Protobuf;

namespace ActorEtcd.Specs.Host.Server;

/// <summary>The directory and ports of a single-member cluster, with helpers for common requests.</summary>
internal sealed class Node : IDisposable
{
    private readonly TempDir _dir = new();

    public int ClientPort { get; init; } = FreePorts.Next();

    public int PeerPort { get; init; } = FreePorts.Next();

    public string Directory => _dir.Path;

    public string DataDir => Path.Combine(_dir.Path, "data");

    public string MemberDir => Path.Combine(DataDir, "member");

    public string ClientUrl => $"http://127.0.0.1:{ClientPort}";

    public string PeerUrl => $"http://127.0.0.1:{PeerPort}";

    /// <summary>The default command line plus extra arguments; the last occurrence of a flag wins.</summary>
    public string[] Arguments(params string[] more) =>
    [
        "--data-dir", DataDir,
        "--listen-client-urls", ClientUrl,
        "--advertise-client-urls", ClientUrl,
        "--listen-peer-urls", PeerUrl,
        "--initial-advertise-peer-urls", PeerUrl,
        "--initial-cluster", $"default={PeerUrl}",
        .. more,
    ];

    public Task<EtcdChannel> ConnectAsync() => EtcdChannel.ConnectAsync("127.0.0.1", ClientPort, TimeSpan.FromSeconds(30));

    public async Task PutAsync(string key, string value)
    {
        await using EtcdChannel channel = await ConnectAsync();
        await PutAsync(channel, key, value);
    }

    public static async Task PutAsync(EtcdChannel channel, string key, string value) => await channel.UntilDoneAsync(
        EtcdMethods.Put,
        new PutRequest { Key = ByteString.CopyFromUtf8(key), Value = ByteString.CopyFromUtf8(value) });

    /// <summary>All keys and values in key order, as <c>key=value</c>, read linearizably.</summary>
    public async Task<string[]> ContentAsync()
    {
        await using EtcdChannel channel = await ConnectAsync();
        RangeResponse all = await channel.UntilDoneAsync(
            EtcdMethods.Range,
            new RangeRequest { Key = ByteString.CopyFrom(0), RangeEnd = ByteString.CopyFrom(0) });
        return [.. all.Kvs.Select(kv => $"{kv.Key.ToStringUtf8()}={kv.Value.ToStringUtf8()}")];
    }

    public async Task<(int Status, string Body)> GetAsync(string path)
    {
        using var http = new HttpClient { Timeout = TimeSpan.FromSeconds(90) };
        using HttpResponseMessage response = await http.GetAsync(new Uri(ClientUrl + path));
        return ((int)response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    /// <summary>Whether the server responds and is healthy.</summary>
    public async Task<bool> IsServingAsync()
    {
        try
        {
            return (await GetAsync("/health")).Status == 200;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    public void Dispose() => _dir.Dispose();
}
