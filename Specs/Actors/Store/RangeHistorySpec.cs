using ActorEtcd.Messages;
using ActorEtcd.Specs.Actors.Apply;
using ActorEtcd.Specs.Support;
using ActorEtcd.Store;
using Xunit;

namespace ActorEtcd.Specs.Actors.Store;

/// <summary>The history of a range, as watchers read it.</summary>
public sealed class RangeHistorySpec
{
    private readonly AppliedStore _applied = new();

    [Fact]
    public void History_of_a_small_range_reads_no_record_of_another_key()
    {
        var view = _applied.Apply(new TxnRequest([], [.. Enumerable.Range(0, 5000).Select(static i => new PutRequest(Key(i), "v"))], [])).View;

        Assert.Single(view.EventsCovering(new KeyBounds(Key(7), default), 2, 2));
        Assert.Equal(10, view.EventsCovering(new KeyBounds(Key(10), Key(20)), 2, 2).Count());
    }

    [Fact]
    public void History_of_a_random_range_is_that_of_the_log_also_in_older_views()
    {
        const int Keys = 2 * RangeHistory.KeysMax;
        var seed = SpecEnvironment.NextSeed();
        var random = new Random(seed);
        var views = new List<StoreView>();
        for (var round = 0; round < 300; round++)
        {
            // Operations may overlap here, as those of nested transactions can.
            var view = _applied.Apply(new TxnRequest([], [new PutRequest(Key(random.Next(Keys)), "v"), .. Enumerable.Range(0, 10).Select(_ => Operation())], [])).View;
            views.Add(view);
            if (round % 40 == 39)
            {
                _applied.Apply(new CompactionRequest(view.Revision - random.Next(20)));
            }

            _ = _applied.Store.CompactSlice(50) || _applied.Store.RewriteSlice(50);
            view = views[^(1 + random.Next(Math.Min(views.Count, 5)))];
            var from = random.NextInt64(Math.Max(1, view.CompactRevision), view.Revision + 1);
            var to = from + random.Next(30);
            var (start, end) = (Key(random.Next(Keys)), random.Next(3) == 0 ? Bytes.Empty : Key(random.Next(Keys)));

            Assert.True(
                Describe(view.Events(from, to)).SequenceEqual(Describe(view.EventsCovering(new KeyBounds(start, end), from, to))),
                $"seed {seed}, round {round}");

            IEnumerable<string> Describe(IEnumerable<StoreRecord> records) => records
                .Where(record => new KeyBounds(start, end).Contains(record.Key))
                .Select(static record => $"{record} {Convert.ToHexString(record.Record.Span)}");
        }

        RequestOp Operation()
        {
            var key = random.Next(Keys);
            return random.Next(6) == 0 ? new DeleteRangeRequest(Key(key), Key(key + 5)) : new PutRequest(Key(key), $"{random.Next()}");
        }
    }

    private static Bytes Key(int number) => $"{number:D5}";
}
