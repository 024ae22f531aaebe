using ActorEtcd.Dispatch;
using Akka.Dispatch;
using Xunit;

namespace ActorEtcd.Specs.Actors.Dispatch;

public sealed class StarvationGuardSpec
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task Consensus_work_behind_a_turn_that_does_not_end_runs_once_with_its_successor()
    {
        var runs = 0;
        using var followed = new ManualResetEventSlim();
        var hasRunMeanwhile = await Task.Factory.StartNew(
            () =>
            {
                var hasRun = false;
                InlineExecutor.Open(isBrief: true);
                InlineExecutor.Execute(new ActionRunnable(() =>
                {
                    InlineExecutor.Execute(StarvationGuard.Guard(new ActionRunnable(() =>
                    {
                        Interlocked.Increment(ref runs);

                        // Never scheduled, as if the thread pool did not get to it.
                        StarvationGuard.Guard(new ActionRunnable(followed.Set));
                    })));
                    hasRun = followed.Wait(Timeout);
                }));
                InlineExecutor.Run();
                return hasRun;
            },
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default);

        Assert.True(hasRunMeanwhile);
        Assert.Equal(1, runs);
    }
}
