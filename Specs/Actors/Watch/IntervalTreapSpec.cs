using ActorEtcd.Specs.Support;
using ActorEtcd.Watch;
using Xunit;
using Xunit.Abstractions;

namespace ActorEtcd.Specs.Actors.Watch;

public sealed class IntervalTreapSpec(ITestOutputHelper output)
{
    [Theory]
    [Seeds(3)]
    public void Found_ranges_are_those_that_hold_the_key(int seed)
    {
        output.WriteLine($"seed {seed}");
        var random = new Random(seed);
        var index = new IntervalTreap<object>();
        var model = new Dictionary<WatchRange, object>();
        for (var step = 0; step < 3000; step++)
        {
            var range = RandomRange(random);
            if (model.Remove(range))
            {
                index.Remove(range);
            }
            else
            {
                model[range] = step;
                index.Add(range, model[range]);
            }

            var key = RandomKey(random);
            var found = new List<object>();
            index.Find(key, found, static (list, item) => list.Add(item));
            var expected = model.Where(pair => pair.Key.Contains(key.Span)).Select(static pair => pair.Value);
            Assert.Equal(expected.Order(), found.Order());
        }
    }

    [Fact]
    public void Range_ends_follow_etcds_rules()
    {
        Assert.True(new WatchRange(Bytes.FromUtf8("a"), default).Contains("a"u8));
        Assert.False(new WatchRange(Bytes.FromUtf8("a"), default).Contains("aa"u8));
        Assert.True(new WatchRange(Bytes.FromUtf8("a"), new byte[1]).Contains("zzz"u8));
        Assert.False(new WatchRange(Bytes.FromUtf8("a"), Bytes.FromUtf8("b")).Contains("b"u8));
        Assert.True(new WatchRange(Bytes.FromUtf8("b"), Bytes.FromUtf8("a")).IsEmpty);
    }

    private static Bytes RandomKey(Random random)
    {
        var key = new byte[random.Next(1, 4)];
        for (var i = 0; i < key.Length; i++)
        {
            key[i] = (byte)random.Next('a', 'e');
        }

        return key;
    }

    private static WatchRange RandomRange(Random random)
    {
        var start = RandomKey(random);
        return random.Next(3) == 0 ? new WatchRange(start, new byte[1]) : Between(start, RandomKey(random));
    }

    private static WatchRange Between(Bytes a, Bytes b) => a < b ? new WatchRange(a, b) : new WatchRange(b, a);
}
