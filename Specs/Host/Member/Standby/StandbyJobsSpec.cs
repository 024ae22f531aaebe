using ActorEtcd.Host.Member.Standby;
using ActorEtcd.Specs.Host.Member.Standby.Histories;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Standby;

public sealed class StandbyJobsSpec
{
    // Without the test's synchronization context, so that every continuation runs inline.
    [Fact]
    public Task Job_that_failed_slowly_pauses_only_until_another_has_done_its_work() => Task.Run(static () =>
    {
        var (clock, runs, doneAt) = (new EventClock(), 0, 0L);
        var jobs = new StandbyJobs(node: null!, clock, static (_, _) => { });
        _ = jobs.RepeatAsync("copying", FailSlowlyAsync, StandbyJobs.Tick, null, CancellationToken.None, () => doneAt);
        clock.Run(TimeSpan.FromSeconds(40));
        Assert.Equal(1, runs);

        doneAt = clock.GetTimestamp();
        clock.Run(TimeSpan.FromSeconds(2));
        Assert.Equal(2, runs);

        async Task FailSlowlyAsync(CancellationToken cancellation)
        {
            runs++;
            await clock.PauseAsync(TimeSpan.FromSeconds(10), cancellation);
            throw new StandbyException("the download was of no use");
        }
    });
}
