using ActorEtcd.Messages;
using ActorEtcd.Specs.Host.Actors.Messages;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Store;
using ActorEtcd.Wire;
using Google.Protobuf;
using Xunit;
using Proto = ActorEtcd.Host.Protos.Etcdserverpb;

namespace ActorEtcd.Specs.Host.Fuzzing.Targets;

/// <summary>
/// Key-value requests, against Google.Protobuf. Ours may be stricter about the encoding, because like etcd it refuses a known field
/// with another wire type. A valid request must also survive the log's encoding.
/// </summary>
internal sealed class KvRequestTarget : FuzzTarget
{
    private static readonly MessageParser<Proto.TxnRequest> Reference = Proto.TxnRequest.Parser.WithDiscardUnknownFields(true);

    // A transaction holds every other kind of request, and is read by the same methods.
    public override IEnumerable<FuzzInput> Seeds(Random random)
    {
        var generator = new RequestGenerator(random.Next(), comparesHashes: false);
        return Enumerable.Range(0, 300).Select(_ => generator.Next()).OfType<Proto.TxnRequest>()
            .Append(new() { Success = { new Proto.RequestOp { RequestRange = KvCodecSpec.RangeMessage(random) } } })
            .Where(static txn => txn.CalculateSize() < 1000)
            .Select(static txn => new FuzzInput("txn", txn.ToByteArray()));
    }

    public override bool Check(string kind, byte[] bytes)
    {
        TxnRequest? actual = Try<TxnRequest, MalformedMessageException>(() => KvCodec.ReadTxn(bytes));
        if (Try<Proto.TxnRequest, InvalidProtocolBufferException>(() => Reference.ParseFrom(bytes)) is not { } expected)
        {
            Assert.Null(actual);
            return false;
        }

        Assert.True(AreSame(Model(expected), KvCodec.ReadTxn(expected.ToByteArray())), "the canonical encoding is read differently");
        if (actual is null)
        {
            return false;
        }

        Assert.True(RepeatsAnOperation(bytes) || AreSame(Model(expected), actual), "the request is read differently");
        if (Try<TxnRequest, EtcdException>(() => Validated(actual)) is not null)
        {
            Assert.True(AreSame(actual, (RequestOp)CommandCodec.Decode(CommandCodec.Encode(1, actual)).Command), "the log changes the request");
        }

        return true;
    }

    private static TxnRequest Validated(TxnRequest txn)
    {
        RequestValidation.Check(txn, opsMax: 128);
        return txn;
    }

    /// <summary>Whether an operation sets its oneof twice. Google.Protobuf then merges the values; etcd and ours keep the last.</summary>
    private static bool RepeatsAnOperation(ReadOnlyMemory<byte> txn) => Nested(txn, 2, 3).Exists(
        static op => Nested(op, 1, 2, 3, 4).Count > 1 || Nested(op, 4).Exists(RepeatsAnOperation));

    private static List<ReadOnlyMemory<byte>> Nested(ReadOnlyMemory<byte> message, params int[] fields)
    {
        List<ReadOnlyMemory<byte>> found = [];
        var reader = new ProtoReader(message);
        while (reader.Next())
        {
            if (Array.IndexOf(fields, reader.Field) >= 0)
            {
                found.Add(reader.Bytes());
            }
            else
            {
                reader.Skip();
            }
        }

        return found;
    }

    private static bool AreSame(RequestOp? left, RequestOp? right) => (left, right) is (TxnRequest a, TxnRequest b)
        ? a.Compares.SequenceEqual(b.Compares) && (a.Success.Length, a.Failure.Length) == (b.Success.Length, b.Failure.Length)
            && a.Success.Concat(a.Failure).Zip(b.Success.Concat(b.Failure), AreSame).All(static same => same)
        : left == right;

    private static TxnRequest Model(Proto.TxnRequest txn)
        => new([.. txn.Compare.Select(Model)], [.. txn.Success.Select(Model)], [.. txn.Failure.Select(Model)]);

    private static RequestOp Model(Proto.RequestOp op) => op switch
    {
        { RequestRange: { } range } => KvCodecSpec.Model(range),
        { RequestPut: { } put } => KvCodecSpec.Model(put),
        { RequestDeleteRange: { } delete } => new DeleteRangeRequest(delete.Key.Memory, delete.RangeEnd.Memory, delete.PrevKv),
        { RequestTxn: { } txn } => Model(txn),
        _ => EmptyOp.Instance,
    };

    private static Compare Model(Proto.Compare compare)
    {
        var target = (CompareTarget)compare.Target;
        long number = target switch
        {
            CompareTarget.Version => compare.Version,
            CompareTarget.Create => compare.CreateRevision,
            CompareTarget.Mod => compare.ModRevision,
            CompareTarget.Value => 0,
            _ => compare.Lease,
        };
        ByteString value = target == CompareTarget.Value ? compare.Value : ByteString.Empty;
        return new((CompareResult)compare.Result, target, compare.Key.Memory, number, value.Memory, compare.RangeEnd.Memory);
    }
}
