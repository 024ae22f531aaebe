using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Protos.Mvccpb;
using ActorEtcd.Host.Tools.GrpcProxy;
using ActorEtcd.Host.Tools.GrpcProxy.Leasing;
using ActorEtcd.Specs.Support;
using Google.Protobuf;
using Xunit;

namespace ActorEtcd.Specs.Host.Tools.GrpcProxy;

/// <summary>The proxy changes responses without decoding them. The generated classes are the reference.</summary>
public sealed class EncodedResponsesSpec
{
    [Theory]
    [Seeds(5)]
    public void Namespace_strips_every_key_of_a_nested_transaction_and_nothing_else(int seed)
    {
        foreach (var prefix in new[] { "a", "app/", new string('p', 130) })
        {
            var stored = TxnOf(new Random(seed), prefix, depth: 3).ToByteArray();

            var stripped = new KeyNamespace(prefix).Out(stored, TxnResponse.Descriptor);

            Assert.Equal(TxnOf(new Random(seed), "", depth: 3).ToByteArray(), stripped.ToArray());
        }
    }

    [Theory]
    [Seeds(5)]
    public void Watcher_gets_the_events_from_its_revision_whole_or_in_fragments(int seed)
    {
        var (stored, expected) = (ChangesOf(new Random(seed), "app/"), ChangesOf(new Random(seed), ""));
        var stripped = new KeyNamespace("app/").Out(stored.ToByteArray(), WatchResponse.Descriptor);

        var response = RelayedResponse.Parse(stripped, filters: default, out var last);

        Assert.Equal(expected.Events[^1].Kv.ModRevision, last);
        Assert.Equal(new WatchResponse { Header = expected.Header, WatchId = 7 }, response.Head);
        Assert.True(response.From(last + 1).Events.IsEmpty);
        foreach (var (from, takesFragments) in new[] { (1, true), (1, false), (last / 2, true), (last, true) })
        {
            var wanted = response.From(from) with { Head = new() { WatchId = 3, Fragment = takesFragments } };
            WatchResponse[] sent = [.. wanted.Fragments().Select(Decoded)];

            Event[] events = [.. expected.Events.Where(one => one.Kv.ModRevision >= from)];
            Assert.Equal(events, sent.SelectMany(static part => part.Events));
            Assert.Equal(events[0].Kv.ModRevision, wanted.FirstRevision);
            Assert.Equal([sent[^1]], sent.Where(static part => !part.Fragment));
            Assert.All(sent, static part => Assert.True(part is { WatchId: 3, Events.Count: > 0 }));
            Assert.Equal(takesFragments, sent.All(static part => part.CalculateSize() < 1537 * 1024));
        }
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(true, true)]
    public void Filter_removes_its_events_but_not_their_revision(bool noPut, bool noDelete)
    {
        var stored = ChangesOf(new Random(1), "");

        var response = RelayedResponse.Parse(stored.ToByteArray(), (noPut, noDelete), out var last);

        Assert.Equal(stored.Events[^1].Kv.ModRevision, last);
        Assert.Equal(
            stored.Events.Where(one => one.Type == Event.Types.EventType.Put ? !noPut : !noDelete),
            Decoded(response).Events);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Leased_write_gets_its_own_response_with_the_outer_header(bool hasInnerHeader)
    {
        var own = TxnOf(new Random(1), "", depth: 1);
        own.Header = hasInnerHeader ? own.Header : null;
        var whole = TxnOf(new Random(2), "", depth: 0);
        whole.Header = new() { ClusterId = ulong.MaxValue, MemberId = 3, Revision = 77, RaftTerm = 2 };
        whole.Responses.Insert(0, new() { ResponseTxn = own });

        var (guard, encoded) = WrappedResponse.Parse(whole.ToByteArray());

        Assert.Equal(new TxnResponse(own) { Header = whole.Header }.ToByteArray(), encoded.ToArray());
        whole.Responses[0] = new();
        Assert.Equal(whole, guard);
    }

    private static WatchResponse Decoded(RelayedResponse response)
    {
        byte[] bytes = [.. response.Pieces().SelectMany(static piece => piece.ToArray())];
        Assert.Equal(bytes.Length, response.ComputeSize());
        return WatchResponse.Parser.ParseFrom(bytes);
    }

    private static WatchResponse ChangesOf(Random random, string prefix)
    {
        var response = new WatchResponse { Header = new() { Revision = 999 }, WatchId = 7 };
        for (var revision = 2; response.Events.Count < 120; revision += random.Next(3))
        {
            var change = new Event { Kv = PairOf(random, prefix) };
            change.Type = random.Next(3) == 0 ? Event.Types.EventType.Delete : Event.Types.EventType.Put;
            change.PrevKv = random.Next(2) == 0 ? PairOf(random, prefix) : null;
            change.Kv.ModRevision = revision;
            change.Kv.Value = response.Events.Count % 20 > 0 ? change.Kv.Value : ByteString.CopyFrom(new byte[400_000]);
            response.Events.Add(change);
        }

        return response;
    }

    private static TxnResponse TxnOf(Random random, string prefix, int depth)
    {
        var response = new TxnResponse { Header = new() { Revision = 5 }, Succeeded = true };
        for (var kind = 0; kind < (depth > 0 ? 4 : 3); kind++)
        {
            KeyValue[] pairs = [.. Enumerable.Range(0, random.Next(40)).Select(_ => PairOf(random, prefix))];
            response.Responses.Add(kind switch
            {
                0 => new ResponseOp { ResponseRange = new() { Kvs = { pairs }, More = true, Count = 300 } },
                1 => new ResponseOp { ResponsePut = new() { PrevKv = pairs.FirstOrDefault() } },
                2 => new ResponseOp { ResponseDeleteRange = new() { Deleted = 9, PrevKvs = { pairs } } },
                _ => new ResponseOp { ResponseTxn = TxnOf(random, prefix, depth - 1) },
            });
        }

        return response;
    }

    /// <summary>The lengths lie around those at which a varint grows. Keys and values resemble the prefixes.</summary>
    private static KeyValue PairOf(Random random, string prefix) => new()
    {
        Key = ByteString.CopyFromUtf8(prefix + "app/" + new string('a', random.Next(130))),
        ModRevision = random.Next(1, 1000),
        Value = ByteString.CopyFromUtf8("app/" + new string('v', random.Next(2) * random.Next(16_200, 16_400))),
    };
}
