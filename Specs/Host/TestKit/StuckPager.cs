using ActorEtcd.Client;
using ActorEtcd.TestKit;
using Xunit;

namespace ActorEtcd.Specs.Host.TestKit;

/// <summary>Exports a prefix in pages of one revision. If that is compacted, it must start over.</summary>
internal sealed class StuckPager : PlantedApplication
{
    private const int Pages = 3;
    private const int RetriesMax = 5;

    private volatile bool _isStuck;
    private int _retrying;

    public override async Task CheckAsync(EtcdCluster cluster)
    {
        await cluster.WaitUntilAsync("the retries", () => Task.FromResult(_isStuck || _retrying == 0));
        Assert.False(_isStuck, "an export keeps asking for a compacted revision");
    }

    protected override async Task StepAsync(IEtcd etcd, CancellationToken stop)
    {
        var revision = await etcd.PutAsync("exports/begun", "yes", stop);
        for (var page = 0; page < Pages; page++)
        {
            await etcd.PutAsync("exports/page", $"{page}", stop);
            await Task.Delay(Pace, stop);
            var rows = EtcdRange.Prefix($"rows/{page}/");
            try
            {
                await etcd.RangeAsync(rows, limit: 100, revision, stop);
            }
            catch (EtcdException failure) when (IsWrong && failure.Error == EtcdError.Compacted)
            {
                await RetryAsync(() => etcd.RangeAsync(rows, limit: 100, revision, stop), stop);
            }
        }
    }

    // The retries outlast the fault, as a real compaction does.
    private async Task RetryAsync(Func<Task> read, CancellationToken stop)
    {
        Interlocked.Increment(ref _retrying);
        try
        {
            for (var retries = 0; await Record.ExceptionAsync(read) is EtcdException; retries++)
            {
                _isStuck |= retries == RetriesMax;
                await Task.Delay(5 * Pace, stop);
            }
        }
        finally
        {
            Interlocked.Decrement(ref _retrying);
        }
    }
}
