using System.Diagnostics;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Protos.Mvccpb;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Support;
using Google.Protobuf;

namespace ActorEtcd.Specs.Processes.Chaos.Machines;

/// <summary>Keys that are written once, and the expensive requests whose answers follow from them.</summary>
internal static class BulkKeys
{
    /// <summary>More than a read may select without waiting for its turn.</summary>
    private const int Count = 12_800;

    /// <summary>Enough that a list of the keys keeps a turn until it is sent.</summary>
    private const int KeyBytes = 48;
    private const int PerTransaction = 128;
    private const int Writers = 4;
    private const int FirstClient = 90;

    private static readonly ByteString From = ByteString.CopyFromUtf8("bulk/");
    private static readonly ByteString To = ByteString.CopyFromUtf8("bulk0");

    private static readonly PutRequest[] Puts =
    [
        .. Enumerable.Range(0, Count).Select(static number => new PutRequest
        {
            Key = ByteString.CopyFromUtf8($"bulk/{number:D5}".PadRight(KeyBytes, 'k')),
            Value = ByteString.CopyFromUtf8($"value {number:D5}"),
        }),
    ];

    /// <summary>Each returns whether the answer was right.</summary>
    public static (string Name, Func<EtcdChannel, CancellationToken, Task<bool>> AskAsync)[] Requests { get; } =
    [
        Range("list", new(), static found => AreAll(found, withValues: true)),
        Range("list of keys", new() { KeysOnly = true }, static found => AreAll(found, withValues: false)),
        Range(
            "sorted list",
            new()
            {
                SortTarget = RangeRequest.Types.SortTarget.Value,
                SortOrder = RangeRequest.Types.SortOrder.Descend,
                Limit = 1,
            },
            static found => found is [var last] && last.Key == Puts[^1].Key),
        Range("filtered list", new() { MaxModRevision = 1 }, static found => found.Count == 0),
        ("range comparison", CompareAllAsync),
        ("hash of all keys", HashAsync),
    ];

    /// <summary>The writes are recorded like any others, so the checks of the history cover them.</summary>
    public static Task WriteAsync(ChaosCluster cluster, ChaosLog log) => Task.WhenAll(
        Puts.Chunk(Count / Writers).Select(async (share, number) =>
        {
            await using var client = new ChaosClient(cluster.Members, log, FirstClient + number);
            foreach (PutRequest[] puts in share.Chunk(PerTransaction))
            {
                await Poll.UntilAsync("a bulk write", ChaosCluster.ReadyWithin, () => TryWriteAsync(client, log, puts));
            }
        }));

    private static async Task<bool> TryWriteAsync(ChaosClient client, ChaosLog log, PutRequest[] puts)
    {
        // An earlier attempt may have succeeded.
        var request = new TxnRequest
        {
            Compare = { ChaosClient.ModRevisionIs(puts[0].Key.ToStringUtf8(), 0) },
            Success = { puts.Select(static put => new RequestOp { RequestPut = put }) },
        };
        long start = Stopwatch.GetTimestamp();
        TxnResponse? result = (await client.AskAsync("bulk write", 0, EtcdMethods.Txn, request)).Value;
        (long end, long revision) = (Stopwatch.GetTimestamp(), result?.Succeeded == true ? result.Header.Revision : 0);
        foreach (PutRequest put in puts)
        {
            (string key, string value) = (put.Key.ToStringUtf8(), put.Value.ToStringUtf8());
            log.Add(new Write(client.Number, key, value, -1, null, start, end, revision));
        }

        return result is not null;
    }

    private static (string, Func<EtcdChannel, CancellationToken, Task<bool>>) Range(
        string name, RangeRequest request, Func<IReadOnlyList<KeyValue>, bool> isRight)
    {
        (request.Key, request.RangeEnd) = (From, To);
        return (name, AskAsync);

        async Task<bool> AskAsync(EtcdChannel channel, CancellationToken stop)
            => isRight((await channel.UnaryAsync(EtcdMethods.Range, request, cancellationToken: stop)).Kvs);
    }

    private static bool AreAll(IReadOnlyList<KeyValue> found, bool withValues) => found.Count == Count
        && found.Zip(Puts).All(pair => pair.First.Key == pair.Second.Key
            && pair.First.Value == (withValues ? pair.Second.Value : ByteString.Empty));

    private static async Task<bool> CompareAllAsync(EtcdChannel channel, CancellationToken stop)
    {
        var once = new Compare { Key = From, RangeEnd = To, Target = Compare.Types.CompareTarget.Version, Version = 1 };
        var request = new TxnRequest { Compare = { once } };
        return (await channel.UnaryAsync(EtcdMethods.Txn, request, cancellationToken: stop)).Succeeded;
    }

    /// <summary>Any hash is accepted here; the run compares the members' hashes at its end.</summary>
    private static async Task<bool> HashAsync(EtcdChannel channel, CancellationToken stop)
    {
        await channel.UnaryAsync(EtcdMethods.HashKV, new HashKVRequest(), cancellationToken: stop);
        return true;
    }
}
