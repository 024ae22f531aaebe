using ActorEtcd.Host.Client.Retry;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace ActorEtcd.Specs.Host.Client.Retry;

public sealed class BackoffSpec
{
    private static readonly Backoff Hours = new(TimeSpan.FromHours(1), TimeSpan.FromHours(5));

    private readonly FakeTimeProvider _time = new();

    [Theory]
    [InlineData(0, 1)]
    [InlineData(2, 4)]
    [InlineData(3, 5)]
    [InlineData(int.MaxValue, 5)]
    public void Wait_doubles_up_to_the_limit_on_the_given_clock(int retries, int hours)
    {
        var waiting = Hours.WaitAsync(_time, CancellationToken.None, retries);

        _time.Advance(TimeSpan.FromHours(hours) - TimeSpan.FromMilliseconds(1));
        Assert.False(waiting.IsCompleted);
        _time.Advance(TimeSpan.FromMilliseconds(1));
        Assert.True(waiting.IsCompletedSuccessfully);
    }

    [Fact]
    public async Task Cancellation_throws_only_where_the_loop_does_not_check_it()
    {
        var cancelled = new CancellationToken(canceled: true);

        await Hours.WaitUnlessStoppedAsync(_time, cancelled);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Hours.WaitAsync(_time, cancelled));
    }
}
