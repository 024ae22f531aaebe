using ActorEtcd.Messages;
using ActorEtcd.Watch;
using ActorEtcd.Wire;
using Google.Protobuf;
using Rpc = ActorEtcd.Host.Protos.Etcdserverpb;

namespace ActorEtcd.Host.Client.EtcdClient;

/// <summary>Converts between the store's requests and results and the protobuf messages of a client.</summary>
internal static class KvMapping
{
    /// <summary>The log's codec writes etcd's wire format, so there is no second mapping of the fields.</summary>
    public static T MessageOf<T>(RequestOp request, MessageParser<T> parser)
        where T : IMessage<T>
    {
        var bytes = new byte[KvCodec.Size(request)];
        var writer = new ProtoWriter(bytes);
        KvCodec.Write(ref writer, request);
        return parser.ParseFrom(bytes);
    }

    public static Rpc.WatchCreateRequest WatchOf(WatchRange range, long fromRevision) => new()
    {
        Key = ByteString.CopyFrom(range.Start.Span),
        RangeEnd = ByteString.CopyFrom(range.End.Span),
        StartRevision = fromRevision,
    };

    public static WatchEvent EventOf(Protos.Mvccpb.Event change) => new(
        change.Kv.ModRevision,
        change.Type == Protos.Mvccpb.Event.Types.EventType.Delete,
        change.Kv.Key.Memory,
        RecordOf(change.Kv),
        change.PrevKv is { } previous ? RecordOf(previous) : default);

    public static RangeResult ResultOf(Rpc.RangeResponse range, long revision) => new(revision, [.. range.Kvs.Select(RecordOf)], range.More, range.Count);

    public static PutResult ResultOf(Rpc.PutResponse put, long revision)
        => put.PrevKv is { } previous ? new PutResult(revision, RecordOf(previous)) : new PutResult(revision, null);

    public static DeleteRangeResult ResultOf(Rpc.DeleteRangeResponse delete, long revision)
        => new(revision, delete.Deleted, [.. delete.PrevKvs.Select(RecordOf)]);

    public static TxnResult ResultOf(Rpc.TxnResponse txn, long revision)
        => new(revision, txn.Succeeded, [.. txn.Responses.Select(response => ResultOf(response, revision))]);

    private static OpResult ResultOf(Rpc.ResponseOp response, long revision) => response switch
    {
        { ResponseRange: { } range } => ResultOf(range, revision),
        { ResponseTxn: { } txn } => ResultOf(txn, revision),
        { ResponseDeleteRange: { } delete } => ResultOf(delete, revision),
        { ResponsePut: { } put } => ResultOf(put, revision),
        _ => new PutResult(revision, null),
    };

    private static ReadOnlyMemory<byte> RecordOf(Protos.Mvccpb.KeyValue kv) => kv.ToByteArray();
}
