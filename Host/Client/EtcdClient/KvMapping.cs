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

    public static OpResult ResultOf(RequestOp request, IMessage response)
        => KvMethods.Of(request).Adopt!(response.ToByteArray());

    private static ReadOnlyMemory<byte> RecordOf(Protos.Mvccpb.KeyValue kv) => kv.ToByteArray();
}
