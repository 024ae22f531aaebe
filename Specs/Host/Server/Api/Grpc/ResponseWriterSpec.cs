using System.Buffers;
using System.Collections.Immutable;
using ActorEtcd.Host.Server.Api.Grpc.Wire;
using ActorEtcd.Messages;
using ActorEtcd.Specs.Actors.Messages;
using ActorEtcd.Specs.Support;
using Google.Protobuf;
using Xunit;
using Mvcc = ActorEtcd.Host.Protos.Mvccpb;
using Proto = ActorEtcd.Host.Protos.Etcdserverpb;
using RangeStreamResponse = ActorEtcd.Host.Server.Api.Grpc.Wire.RangeStreamResponse;

namespace ActorEtcd.Specs.Host.Server.Api.Grpc;

/// <summary>The hand-written encoders produce the same bytes as the generated protobuf code.</summary>
public sealed class ResponseWriterSpec
{
    private const int Rounds = 400;

    [Fact]
    public void Results_are_encoded_as_the_generated_messages_are()
    {
        int seed = SpecEnvironment.NextSeed();
        var random = new Random(seed);
        for (int round = 0; round < Rounds; round++)
        {
            ResponseHeaderFields header = Header(random);
            OpResult result = Result(random, depth: 3);

            byte[] written = Encode(new OpResponse(header, result));

            IMessage expected = Message(result, Header(header));
            Assert.True(expected.ToByteArray().AsSpan().SequenceEqual(written), $"seed {seed} round {round}: {expected}");
            byte[] pieces = [.. new OpResponse(header, result).Pieces().SelectMany(static piece => piece.ToArray())];
            Assert.True(pieces.AsSpan().SequenceEqual(written), $"seed {seed} round {round}: the pieces of {expected}");
        }
    }

    [Fact]
    public void Watch_responses_are_encoded_as_the_generated_messages_are()
    {
        int seed = SpecEnvironment.NextSeed();
        var random = new Random(seed);
        for (int round = 0; round < Rounds; round++)
        {
            ResponseHeaderFields header = Header(random);
            var events = Enumerable.Range(0, random.Next(0, 20)).Select(_ => new ActorEtcd.Watch.WatchEvent(
                Revision: 1, random.Next(2) == 0, Key: default, Kv(random).ToByteArray(), random.Next(2) == 0 ? default : Kv(random).ToByteArray())).ToArray();
            var response = new WatchResponse
            {
                Header = header,
                WatchId = random.Number(),
                Created = random.Next(2) == 0,
                Canceled = random.Next(2) == 0,
                CompactRevision = random.Number(),
                CancelReason = random.Next(2) == 0 ? null : "gr\u00fcnde",
                Fragment = random.Next(2) == 0,
                Events = ActorEtcd.Watch.EventList.Of(events),
            };

            var expected = new Proto.WatchResponse
            {
                Header = Header(header),
                WatchId = response.WatchId,
                Created = response.Created,
                Canceled = response.Canceled,
                CompactRevision = response.CompactRevision,
                CancelReason = response.CancelReason ?? string.Empty,
                Fragment = response.Fragment,
            };
            expected.Events.AddRange(events.Select(e => new Mvcc.Event
            {
                Type = e.IsDelete ? Mvcc.Event.Types.EventType.Delete : Mvcc.Event.Types.EventType.Put,
                Kv = Mvcc.KeyValue.Parser.ParseFrom(e.Kv.Span),
                PrevKv = e.PrevKv.IsEmpty ? null : Mvcc.KeyValue.Parser.ParseFrom(e.PrevKv.Span),
            }));
            Assert.True(expected.ToByteArray().AsSpan().SequenceEqual(Encode(response)), $"seed {seed} round {round}");
        }
    }

    [Fact]
    public void Streamed_range_pieces_merge_to_the_range_response()
    {
        var random = new Random(7);
        ResponseHeaderFields header = Header(random);
        RangeResult whole = Range(random) with { More = true, Count = 99 };
        RangeResult first = whole with { Kvs = whole.Kvs[..(whole.Kvs.Length / 2)] };
        RangeResult rest = whole with { Kvs = whole.Kvs[(whole.Kvs.Length / 2)..] };

        var merged = new Proto.RangeStreamResponse();
        merged.MergeFrom(Encode(RangeStreamResponse.Piece(first)));
        Assert.Null(merged.RangeResponse.Header);
        merged.MergeFrom(Encode(RangeStreamResponse.Last(header, rest)));

        Assert.Equal(Message(whole, Header(header)), merged.RangeResponse);
    }

    [Fact]
    public void Streamed_range_that_is_paced_has_the_same_bytes()
    {
        var random = new Random(7);
        for (int round = 0; round < Rounds; round++)
        {
            RangeStreamResponse response = round % 2 == 0
                ? RangeStreamResponse.Piece(Range(random))
                : RangeStreamResponse.Last(Header(random), Range(random));

            Assert.Equal(Encode(response), response.Pieces().SelectMany(static piece => piece.ToArray()).ToArray());
        }
    }

    // Encodes into small buffers, so that fields cross buffer boundaries.
    private static byte[] Encode<TPayload>(TPayload payload)
        where TPayload : struct, IGrpcPayload
    {
        var buffer = new TightBuffer();
        var writer = new WireWriter(buffer, payload.ComputeSize());
        payload.WriteTo(ref writer);
        writer.Flush();
        Assert.Equal(payload.ComputeSize(), writer.Written);
        return [.. buffer.Bytes];
    }

    private static OpResult Result(Random random, int depth) => random.Next(depth > 0 ? 4 : 3) switch
    {
        0 => Range(random),
        1 => new PutResult(random.Number(), random.Next(2) == 0 ? null : Kv(random).ToByteArray()),
        2 => new DeleteRangeResult(random.Number(), random.Number(), Records(random)),
        _ => new TxnResult(
            random.Number(),
            random.Next(2) == 0,
            [.. Enumerable.Range(0, random.Next(0, 5)).Select(_ => Result(random, depth - 1))]),
    };

    private static RangeResult Range(Random random) =>
        new(random.Number(), Records(random), random.Next(2) == 0, random.Number());

    private static ImmutableArray<ReadOnlyMemory<byte>> Records(Random random) =>
        [.. Enumerable.Range(0, random.Next(0, random.Next(10) == 0 ? 100 : 8)).Select(_ => (ReadOnlyMemory<byte>)Kv(random).ToByteArray())];

    private static IMessage Message(OpResult result, Proto.ResponseHeader header)
    {
        switch (result)
        {
            case RangeResult r:
                var range = new Proto.RangeResponse { Header = header, More = r.More, Count = r.Count };
                range.Kvs.AddRange(r.Kvs.Select(kv => Mvcc.KeyValue.Parser.ParseFrom(kv.Span)));
                return range;
            case PutResult r:
                Mvcc.KeyValue? prev = r.PrevKv is { } kv ? Mvcc.KeyValue.Parser.ParseFrom(kv.Span) : null;
                return new Proto.PutResponse { Header = header, PrevKv = prev };
            case DeleteRangeResult r:
                var delete = new Proto.DeleteRangeResponse { Header = header, Deleted = r.Deleted };
                delete.PrevKvs.AddRange(r.PrevKvs.Select(record => Mvcc.KeyValue.Parser.ParseFrom(record.Span)));
                return delete;
            default:
                var r4 = (TxnResult)result;
                var txn = new Proto.TxnResponse { Header = header, Succeeded = r4.Succeeded };
                txn.Responses.AddRange(r4.Responses.Select(Op));
                return txn;
        }
    }

    private static Proto.ResponseOp Op(OpResult result) =>
        Message(result, new Proto.ResponseHeader { Revision = result.Revision }) switch
        {
            Proto.RangeResponse range => new Proto.ResponseOp { ResponseRange = range },
            Proto.PutResponse put => new Proto.ResponseOp { ResponsePut = put },
            Proto.DeleteRangeResponse delete => new Proto.ResponseOp { ResponseDeleteRange = delete },
            var txn => new Proto.ResponseOp { ResponseTxn = (Proto.TxnResponse)txn },
        };

    private static ResponseHeaderFields Header(Random random) =>
        new((ulong)random.Number(), (ulong)random.Number(), random.Number(), (ulong)random.Number())
        {
            LeaderId = (ulong)random.Number(),
        };

    private static Proto.ResponseHeader Header(ResponseHeaderFields header) => new()
    {
        ClusterId = header.ClusterId,
        MemberId = header.MemberId,
        Revision = header.Revision,
        RaftTerm = header.RaftTerm,
        LeaderId = header.LeaderId,
    };

    private static Mvcc.KeyValue Kv(Random random) => new()
    {
        Key = random.Blob(40),
        Value = random.Blob(random.Next(10) == 0 ? 70_000 : 300),
        CreateRevision = random.Number(),
        ModRevision = 1 + Math.Abs(random.NextInt64() / 2),
        Version = random.Number(),
        Lease = random.Number(),
    };

    private sealed class TightBuffer : IBufferWriter<byte>
    {
        private byte[] _block = [];

        public List<byte> Bytes { get; } = [];

        public void Advance(int count) => Bytes.AddRange(_block.AsSpan(0, count));

        public Memory<byte> GetMemory(int sizeHint = 0) => _block = new byte[Math.Clamp(sizeHint, 10, 13)];

        public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;
    }
}
