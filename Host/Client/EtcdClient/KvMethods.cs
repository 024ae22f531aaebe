using System.Collections.Immutable;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Messages;
using ActorEtcd.Wire;

namespace ActorEtcd.Host.Client.EtcdClient;

/// <summary>
/// The key-value RPCs with the store's own requests and results. A result's records are slices of its response, so
/// nothing is allocated for each key.
/// </summary>
internal static class KvMethods
{
    // These are also the numbers of the fields of a transaction's ResponseOp.
    private const int Range = 1;
    private const int Put = 2;
    private const int DeleteRange = 3;
    private const int Txn = 4;

    private static readonly GrpcMethod<RequestOp, OpResult> RangeMethod = Create(nameof(Range), Range);
    private static readonly GrpcMethod<RequestOp, OpResult> PutMethod = Create(nameof(Put), Put);
    private static readonly GrpcMethod<RequestOp, OpResult> DeleteMethod = Create(nameof(DeleteRange), DeleteRange);
    private static readonly GrpcMethod<RequestOp, OpResult> TxnMethod = Create(nameof(Txn), Txn);

    public static GrpcMethod<RequestOp, OpResult> Of(RequestOp request) => request switch
    {
        RangeRequest => RangeMethod,
        PutRequest => PutMethod,
        DeleteRangeRequest => DeleteMethod,
        _ => TxnMethod,
    };

    private static GrpcMethod<RequestOp, OpResult> Create(string name, int kind)
        => new($"/{EtcdMethods.Kv}/{name}", KvCodec.Size, Write, response => Read(kind, response.ToArray()))
        {
            Adopt = response => Read(kind, response),
        };

    private static void Write(RequestOp request, Span<byte> target)
    {
        var writer = new ProtoWriter(target);
        KvCodec.Write(ref writer, request);
    }

    private static OpResult Read(int kind, byte[] response)
    {
        var reader = new ProtoReader(response);
        var header = new ProtoReader(
            reader.Seek(1) ? reader.Bytes() : throw new MalformedMessageException("no header"));
        return Read(kind, response, revision: header.Seek(3) ? header.Int64() : 0, depth: 0);
    }

    private static OpResult Read(int kind, ReadOnlyMemory<byte> response, long revision, int depth)
    {
        var reader = new ProtoReader(response);
        var records = ImmutableArray.CreateBuilder<ReadOnlyMemory<byte>>(kind == Range ? CountRecords(response) : 0);
        var (flag, count) = (false, 0L);
        while (reader.Next())
        {
            switch (kind, reader.Field)
            {
                case (Range or Put, 2) or (DeleteRange or Txn, 3): records.Add(reader.Bytes()); break;
                case (Range, 3) or (Txn, 2): flag = reader.Bool(); break;
                case (Range, 4) or (DeleteRange, 2): count = reader.Int64(); break;
                default: reader.Skip(); break;
            }
        }

        return kind switch
        {
            Range => new RangeResult(revision, records.DrainToImmutable(), More: flag, count),
            Put => records.Count > 0 ? new PutResult(revision, records[0]) : new PutResult(revision, null),
            DeleteRange => new DeleteRangeResult(revision, count, records.DrainToImmutable()),
            _ => new TxnResult(revision, Succeeded: flag, ReadOperations(records, revision, depth + 1)),
        };
    }

    private static ImmutableArray<OpResult> ReadOperations(
        ImmutableArray<ReadOnlyMemory<byte>>.Builder responses, long revision, int depth)
    {
        var results = ImmutableArray.CreateBuilder<OpResult>(responses.Count);
        foreach (var response in responses)
        {
            var reader = new ProtoReader(response);
            results.Add(depth <= KvCodec.TxnDepthMax && reader.Next() && reader.Field <= Txn
                ? Read(reader.Field, reader.Bytes(), revision, depth)
                : throw new MalformedMessageException("an operation's response is unknown, or nested too deeply"));
        }

        return results.MoveToImmutable();
    }

    // Growing the list instead would leave large arrays to the collector.
    private static int CountRecords(ReadOnlyMemory<byte> response)
    {
        var count = 0;
        for (var reader = new ProtoReader(response); reader.Seek(2); reader.Skip())
        {
            count++;
        }

        return count;
    }
}
