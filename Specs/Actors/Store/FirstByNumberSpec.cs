using ActorEtcd.Messages;
using ActorEtcd.Specs.Actors.Apply;
using ActorEtcd.Specs.Support;
using Xunit;
using Xunit.Abstractions;

namespace ActorEtcd.Specs.Actors.Store;

public sealed class FirstByNumberSpec(ITestOutputHelper output)
{
    [Theory]
    [Seeds(3)]
    public void Sorted_range_with_a_limit_is_the_beginning_of_the_one_without(int seed)
    {
        output.WriteLine($"seed {seed}");
        var (random, data) = (new Random(seed), new AppliedStore());
        for (var step = 0; step < 100; step++)
        {
            // Keys of one transaction have equal revisions.
            var keys = Enumerable.Range(0, 5).Select(_ => $"k{random.Next(300)}").Distinct().ToArray();
            var puts = keys[1..].Select(static key => AppliedStore.Put(key, "v"));
            data.Apply(new TxnRequest([], [.. puts], []), AppliedStore.Delete(keys[0]));
        }

        var view = data.Store.View;
        for (var read = 0; read < 300; read++)
        {
            var all = new RangeRequest
            {
                Key = "k1",
                RangeEnd = "k8",
                Revision = RevisionOrNone(),
                SortOrder = random.GetItems([SortOrder.Ascend, SortOrder.Descend], 1)[0],
                SortTarget = random.GetItems([SortTarget.Create, SortTarget.Mod, SortTarget.Version], 1)[0],
                MaxCreateRevision = RevisionOrNone(),
                MinModRevision = RevisionOrNone(),
            };
            var whole = view.Range(all);
            var limit = Math.Max(1, random.GetItems([1, 7, whole.Kvs.Length - 1, whole.Kvs.Length], 1)[0]);

            var first = view.Range(all with { Limit = limit });

            Assert.Equal(whole.Kvs.Take(limit), first.Kvs);
            Assert.Equal((whole.Count, whole.Kvs.Length > limit), (first.Count, first.More));
        }

        long RevisionOrNone() => random.Next(2) * random.NextInt64(view.Revision + 1);
    }
}
