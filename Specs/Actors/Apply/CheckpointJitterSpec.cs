using ActorEtcd.Apply;
using Xunit;

namespace ActorEtcd.Specs.Actors.Apply;

public sealed class CheckpointJitterSpec
{
    private const int Interval = 10_000;

    [Theory]
    [InlineData(1, 2)]
    [InlineData(0x8e9e05c52164694d, 0x91bc3c398fb3c146)]
    public void Members_that_start_in_step_rarely_checkpoint_together_and_never_late(ulong first, ulong second)
    {
        var (own, others) = (CheckpointsOf(first), CheckpointsOf(second));
        Assert.All(own.Zip(own.Skip(1)), static pair => Assert.InRange(pair.Second - pair.First, Interval * 3 / 4, Interval));
        Assert.InRange(own.Count(index => others.Exists(other => Math.Abs(other - index) < Interval / 100)), 1, own.Count / 20);
    }

    private static List<long> CheckpointsOf(ulong member)
    {
        List<long> indexes = [0];
        while (indexes.Count < 2000)
        {
            indexes.Add(indexes[^1] + (long)(Interval * CheckpointJitter.ShareAfter(indexes[^1], new MemberId(member))));
        }

        return indexes;
    }
}
