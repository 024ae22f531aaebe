using System.Runtime.InteropServices;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Protos.Mvccpb;
using ActorEtcd.Wire;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace ActorEtcd.Host.Tools.GrpcProxy;

/// <summary>
/// Confines clients to a key prefix (etcd: <c>clientv3/namespace</c>). <c>In</c> adds the prefix to request keys, and <c>Out</c> strips
/// it from response keys.
/// </summary>
internal sealed class KeyNamespace(string prefix)
{
    private static readonly FieldDescriptor KeyField = KeyValue.Descriptor.FindFieldByNumber(KeyValue.KeyFieldNumber);

    private readonly ByteString _prefix = ByteString.CopyFromUtf8(prefix);
    private readonly ByteString _end = KeyRange.PrefixEnd(ByteString.CopyFromUtf8(prefix));

    public bool IsWhole => _prefix.IsEmpty;

    /// <summary>The namespace's range in the cluster's keyspace.</summary>
    public KeyInterval All => new(_prefix, _end);

    /// <summary>The parser for requests. A field of a later version may hold a key, so a namespace drops unknown fields.</summary>
    public MessageParser<T> ParserOf<T>(MessageParser<T> parser)
        where T : IMessage<T>
        => parser.WithDiscardUnknownFields(!IsWhole);

    public ByteString In(ByteString key) => IsWhole ? key : Concat(_prefix, key);

    public ByteString Out(ByteString key) => key.Span.StartsWith(_prefix.Span) ? ByteString.CopyFrom(key.Span[_prefix.Length..]) : key;

    public KeyInterval In(KeyInterval keys) => new(In(keys.Key), InEnd(keys.End));

    public RangeRequest In(RangeRequest request)
    {
        (request.Key, request.RangeEnd) = In(Named(request.Key, request.RangeEnd));
        return request;
    }

    public PutRequest In(PutRequest request)
    {
        request.Key = In(Named(request.Key, ByteString.Empty).Key);
        return request;
    }

    public DeleteRangeRequest In(DeleteRangeRequest request)
    {
        (request.Key, request.RangeEnd) = In(Named(request.Key, request.RangeEnd));
        return request;
    }

    public TxnRequest In(TxnRequest request)
    {
        foreach (var compare in request.Compare)
        {
            (compare.Key, compare.RangeEnd) = In(Named(compare.Key, compare.RangeEnd));
        }

        foreach (var operation in request.Success.Concat(request.Failure))
        {
            In(operation);
        }

        return request;
    }

    /// <summary>Strips the keys of all pairs in an encoded response, in place.</summary>
    public ReadOnlyMemory<byte> Out(byte[] response, MessageDescriptor type)
        => IsWhole ? response : Strip(response, type);

    /// <summary>Keeps only the attached keys that are in the namespace.</summary>
    public LeaseTimeToLiveResponse Out(LeaseTimeToLiveResponse response)
    {
        var keys = response.Keys.Where(key => key.Span.StartsWith(_prefix.Span)).Select(Out).ToArray();
        response.Keys.Clear();
        response.Keys.Add(keys);
        return response;
    }

    // Reject an empty key here: once prefixed, it would look valid to the cluster.
    private KeyInterval Named(ByteString key, ByteString end)
        => key.IsEmpty && !IsWhole ? throw EtcdErrors.EmptyKey.ToException() : new KeyInterval(key, end);

    // Fields only get shorter, so each is written before the place where the next begins.
    private ReadOnlyMemory<byte> Strip(Memory<byte> message, MessageDescriptor type)
    {
        var reader = new ProtoReader(message);
        var written = 0;
        for (var start = 0; reader.Next(); start = reader.Position)
        {
            var (field, tagEnd) = (type.FindFieldByNumber(reader.Field), reader.Position);
            if (field != KeyField && field?.FieldType != FieldType.Message)
            {
                reader.Skip();
                Append(message[start..reader.Position]);
                continue;
            }

            var content = reader.Bytes();
            content = field != KeyField ? Strip(MemoryMarshal.AsMemory(content), field.MessageType)
                : content.Span.StartsWith(_prefix.Span) ? content[_prefix.Length..]
                : content;
            Append(message[start..tagEnd]);
            written += Varint.Write(message.Span[written..], (ulong)content.Length);
            Append(content);
        }

        return message[..written];

        void Append(ReadOnlyMemory<byte> bytes)
        {
            bytes.CopyTo(message[written..]);
            written += bytes.Length;
        }
    }

    private void In(RequestOp operation)
    {
        switch (operation.RequestCase)
        {
            case RequestOp.RequestOneofCase.RequestRange: In(operation.RequestRange); break;
            case RequestOp.RequestOneofCase.RequestPut: In(operation.RequestPut); break;
            case RequestOp.RequestOneofCase.RequestDeleteRange: In(operation.RequestDeleteRange); break;
            case RequestOp.RequestOneofCase.RequestTxn: In(operation.RequestTxn); break;
            default: break;
        }
    }

    // An unbounded range stops at the end of the namespace.
    private ByteString InEnd(ByteString end)
        => IsWhole || end.IsEmpty ? end : end.Length == 1 && end[0] == 0 ? _end : Concat(_prefix, end);

    private static ByteString Concat(ByteString a, ByteString b)
    {
        var both = new byte[a.Length + b.Length];
        a.Span.CopyTo(both);
        b.Span.CopyTo(both.AsSpan(a.Length));
        return UnsafeByteOperations.UnsafeWrap(both);
    }
}
