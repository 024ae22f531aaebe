using ActorEtcd.Raft;
using Xunit;

namespace ActorEtcd.Specs.Actors.Raft;

public sealed class ForwardedBatchesSpec
{
    private static readonly MemberId Second = new(2);
    private static readonly MemberId Third = new(3);

    [Fact]
    public void Batch_that_was_taken_and_an_older_one_of_the_same_run_are_known()
    {
        var batches = new ForwardedBatches();
        Assert.True(batches.TryTake(Second, origin: 10, sequence: 1, out _));
        Assert.True(batches.TryTake(Second, origin: 10, sequence: 3, out _));
        Assert.True(batches.TryTake(Second, origin: 10, sequence: 4, out _));
        Assert.True(batches.TryTake(Second, origin: 10, sequence: 6, out _));
        for (var sequence = 1; sequence <= 6; sequence++)
        {
            Assert.False(batches.TryTake(Second, origin: 10, sequence, out var wasOvertaken));
            Assert.Equal(sequence is 2 or 5, wasOvertaken);
        }
    }

    [Fact]
    public void Runs_and_members_count_on_their_own()
    {
        var batches = new ForwardedBatches();
        Assert.True(batches.TryTake(Second, origin: 10, sequence: 5, out _));
        Assert.True(batches.TryTake(Second, origin: 11, sequence: 1, out _));
        Assert.True(batches.TryTake(Third, origin: 10, sequence: 1, out _));

        Assert.False(batches.TryTake(Second, origin: 10, sequence: 5, out _));
        Assert.True(batches.TryTake(Second, origin: 10, sequence: 6, out _));
    }

    [Fact]
    public void Run_that_is_heard_of_again_outlives_later_ones()
    {
        var batches = new ForwardedBatches();
        for (var later = 1; later <= ForwardedBatches.LaunchesKept; later++)
        {
            Assert.True(batches.TryTake(Second, origin: 0, sequence: later, out _));
            Assert.True(batches.TryTake(Second, origin: later, sequence: 1, out _));
        }

        Assert.False(batches.TryTake(Second, origin: 0, ForwardedBatches.LaunchesKept, out _));
    }

    [Fact]
    public void Run_with_many_batches_does_not_displace_an_earlier_one()
    {
        var batches = new ForwardedBatches();
        Assert.True(batches.TryTake(Second, origin: 10, sequence: 1, out _));
        for (var sequence = 1; sequence <= ForwardedBatches.LaunchesKept; sequence++)
        {
            Assert.True(batches.TryTake(Second, origin: 11, sequence, out _));
        }

        Assert.True(batches.TryTake(Second, origin: 12, sequence: 1, out _));
        Assert.False(batches.TryTake(Second, origin: 10, sequence: 1, out _));
    }

    [Fact]
    public void Run_that_was_not_heard_of_for_many_later_ones_is_forgotten()
    {
        var batches = new ForwardedBatches();
        for (var origin = 0; origin <= ForwardedBatches.LaunchesKept; origin++)
        {
            Assert.True(batches.TryTake(Second, origin, sequence: 1, out _));
            Assert.False(batches.TryTake(Second, origin, sequence: 1, out _));
        }

        Assert.False(batches.TryTake(Second, origin: 1, sequence: 1, out _));
        Assert.True(batches.TryTake(Second, origin: 0, sequence: 1, out _));
    }
}
