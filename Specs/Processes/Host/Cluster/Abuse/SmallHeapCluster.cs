using System.Globalization;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Google.Protobuf;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Cluster.Abuse;

/// <summary>Three members with default settings and heaps of 256 MiB. They hold large values, also in the v2 store, and many small keys.</summary>
public sealed class SmallHeapCluster : IAsyncLifetime
{
    public const long HeapBytes = 256 * 1024 * 1024;
    public const int ListedKeys = 30;
    public const int SmallKeys = 25_600;

    public static readonly TimeSpan Within = TimeSpan.FromSeconds(120);

    /// <summary>Without the prefix 0x, which the native program ignores.</summary>
    public static readonly IReadOnlyDictionary<string, string> Environment =
        new Dictionary<string, string> { ["DOTNET_GCHeapHardLimit"] = HeapBytes.ToString("x", CultureInfo.InvariantCulture) };

    internal ThreeNodeCluster Cluster { get; private set; } = null!;

    public async Task InitializeAsync()
    {
        Cluster = await ThreeNodeCluster.StartAsync(ServerKind.ActorEtcd, static settings => settings with { Environment = Environment }, "--enable-v2");
        await using var client = new RetryingClient(Cluster.Members);
        await client.UntilDoneAsync(EtcdMethods.Put, Put("large", 1_000_000), Within);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        for (int key = 0; key < ListedKeys; key++)
        {
            await client.UntilDoneAsync(EtcdMethods.Put, Put($"list/{key}", 500_000), Within);
            await Poll.UntilAsync("a v2 write", Within, async () =>
            {
                using var form = new FormUrlEncodedContent([new("value", new string('v', 100_000))]);
                using HttpResponseMessage response = await http.PutAsync($"http://{Cluster.Members[0].Endpoint}/v2/keys/list/{key}", form);
                return response.IsSuccessStatusCode;
            });
        }

        foreach (int[] keys in Enumerable.Range(0, SmallKeys).Chunk(128))
        {
            var txn = new TxnRequest { Success = { keys.Select(static key => new RequestOp { RequestPut = Put($"small/{key}", 10) }) } };
            await client.UntilDoneAsync(EtcdMethods.Txn, txn, Within);
        }
    }

    public async Task DisposeAsync()
    {
        if (Cluster != null)
        {
            await Cluster.DisposeAsync();
        }
    }

    internal static PutRequest Put(string key, int valueBytes)
        => new() { Key = ByteString.CopyFromUtf8(key), Value = UnsafeByteOperations.UnsafeWrap(new byte[valueBytes]) };

    internal static RangeRequest Range(string key, string end = "") => new() { Key = ByteString.CopyFromUtf8(key), RangeEnd = ByteString.CopyFromUtf8(end) };

    /// <summary>The sum of metrics, over all labels unless a name includes them.</summary>
    internal static async Task<double> MetricAsync(MemberProcess member, params string[] names)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        return (await http.GetStringAsync($"http://{member.Endpoint}/metrics")).Split('\n')
            .Where(line => names.Contains(line.Split(' ', '{')[0]) || names.Contains(line.Split(' ')[0]))
            .Sum(static line => double.Parse(line[(line.LastIndexOf(' ') + 1)..], CultureInfo.InvariantCulture));
    }
}
