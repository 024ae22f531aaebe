using System.Collections.Immutable;
using ActorEtcd.Messages;
using ActorEtcd.Specs.Support;
using ActorEtcd.Store;
using Xunit;

namespace ActorEtcd.Specs.Actors.Store;

/// <summary>The duplicate-key check: its verdicts against a naive model, and its cost in key comparisons.</summary>
public sealed class TxnWritesSpec
{
    private const int Keys = 4096;

    [Fact]
    public void Random_transactions_get_the_verdict_of_the_naive_model()
    {
        const int Rounds = 20_000;
        var seed = SpecEnvironment.NextSeed();
        var random = new Random(seed);
        var accepted = 0;
        for (var round = 0; round < Rounds; round++)
        {
            var operations = RandomOperations(random, keys: random.Next(2, 30), depth: 3);
            var expected = NaiveWrites.Of(operations) is not null;
            Assert.True(expected == IsAccepted(operations), $"seed {seed}, round {round}: the model says {expected}");
            accepted += expected ? 1 : 0;
        }

        Assert.True(accepted is > Rounds / 10 and < Rounds * 9 / 10, $"seed {seed}: {accepted} accepted");
    }

    [Theory]
    [InlineData("flat")]
    [InlineData("siblings")]
    [InlineData("deep in success")]
    [InlineData("deep in failure")]
    public void Comparisons_of_a_large_transaction_grow_with_n_log_n(string shape)
    {
        ImmutableArray<RequestOp> operations = [.. Enumerable.Range(0, Keys).SelectMany(static i => new RequestOp[]
        {
            new PutRequest($"{i:D5}p", default),
            new DeleteRangeRequest($"{i:D5}a", i % 2 == 0 ? $"{i:D5}b" : ""),
        })];
        if (shape == "siblings")
        {
            operations = [.. operations.Chunk(4).Select(static four => new TxnRequest([], [.. four[..2]], [.. four[2..]]))];
        }

        for (var depth = 1; depth < KvCodec.TxnDepthMax && shape.StartsWith("deep", StringComparison.Ordinal); depth++)
        {
            ImmutableArray<RequestOp> other = [new PutRequest($"other{depth}", default)];
            operations = [shape == "deep in success" ? new TxnRequest([], operations, other) : new TxnRequest([], other, operations)];
        }

        var comparisons = 0;
        TxnWrites.Check(operations, Comparer<Bytes>.Create((a, b) =>
        {
            comparisons++;
            return a.CompareTo(b);
        }));

        Assert.InRange(comparisons, Keys, 16 * Keys * int.Log2(Keys));
    }

    private static bool IsAccepted(ImmutableArray<RequestOp> operations)
    {
        try
        {
            TxnWrites.Check(operations);
            return true;
        }
        catch (EtcdException refusal) when (refusal.Error == EtcdError.DuplicateKey)
        {
            return false;
        }
    }

    private static ImmutableArray<RequestOp> RandomOperations(Random random, int keys, int depth)
    {
        return [.. Enumerable.Range(0, random.Next(5)).Select(_ => Operation())];

        RequestOp Operation() => random.Next(10) switch
        {
            < 4 when depth > 0 => new TxnRequest([], RandomOperations(random, keys, depth - 1), RandomOperations(random, keys, depth - 1)),
            < 7 => new PutRequest(Key(), default),
            7 => new DeleteRangeRequest(Key()),
            8 => new DeleteRangeRequest(Key(), Key()),
            _ => new RangeRequest { Key = Key() },
        };

        // Includes the single zero byte, which as a range end means no upper bound.
        Bytes Key() => random.Next(4) == 0 ? new byte[] { (byte)random.Next(keys), 0 } : new byte[] { (byte)random.Next(keys) };
    }

    /// <summary>The check of release 0.2.0, which compares every put with every delete.</summary>
    private sealed class NaiveWrites
    {
        private readonly HashSet<Bytes> _puts = [];
        private readonly List<DeleteRangeRequest> _deletes = [];

        /// <summary>Returns null if the operations overlap.</summary>
        public static NaiveWrites? Of(ImmutableArray<RequestOp> operations)
        {
            var writes = new NaiveWrites();
            writes._deletes.AddRange(operations.OfType<DeleteRangeRequest>());
            return operations.OfType<TxnRequest>().All(writes.AddBranches)
                && operations.OfType<PutRequest>().All(put => writes.AddPut(put.Key, isInOtherBranch: false))
                ? writes
                : null;
        }

        private bool AddBranches(TxnRequest nested)
        {
            if (Of(nested.Success) is not { } success
                || Of(nested.Failure) is not { } failure
                || !success._puts.All(key => AddPut(key, isInOtherBranch: false))
                || !failure._puts.All(key => AddPut(key, success._puts.Contains(key))))
            {
                return false;
            }

            _deletes.AddRange([.. success._deletes, .. failure._deletes]);
            return true;
        }

        private bool AddPut(Bytes key, bool isInOtherBranch) => (_puts.Add(key) || isInOtherBranch)
            && !_deletes.Any(delete => new KeyBounds(delete.Key, delete.RangeEnd).Contains(key.Span) && delete.RangeEnd.Span is not [0]);
    }
}
